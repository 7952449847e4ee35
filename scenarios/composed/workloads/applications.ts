/** Ordinary applications, which only the rules of their owners judge. */
import type { Micros } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import { ApplicationClient, drawVisits, type Visit } from '../../applications/application-client.js';
import { performOnSchedule } from '../../shared/builders/kelpie-system.js';
import type { User, WorkloadPart } from '../parts.js';

/** The others need days, or a rollout without faults. */
export const APPLICATIONS: readonly string[] = ['transfers', 'metering', 'addresses'];
/** A meter's reminder pauses after each failure, and is rejected for a while if nodes have died during its delivery. */
const REST_MICROS_MAX: Micros = 600 * SECOND;

const clientOf = (user: User): ApplicationClient => new ApplicationClient(user, user.stage);

export const applications: WorkloadPart<Visit> = {
  name: 'applications',
  kinds: ['visit'],
  draw: (random, { clients, workMicros }) => drawVisits(random, clients, workMicros),
  perform: (user, visits) => performOnSchedule(user.platform, visits, (visit) => clientOf(user).perform(visit)),
  finish: (user) => clientOf(user).settle(() => clientOf(user).awaitRest(REST_MICROS_MAX)),
  async readBack(user) {
    const slot = { kind: 'visit', client: 0, atMicros: 0, deadlineMicros: 60 * SECOND } as const;
    await clientOf(user).perform({ ...slot, op: user.history.nextName(), application: 'transfers' });
    // Only applications at rest can be audited.
    if (user.stage.round().isLast) await clientOf(user).audit();
  },
};
