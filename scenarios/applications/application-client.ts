/** Takes the applications of a run through its faults, a rollout and two days, and records what their owners find. */
import { Attached } from '../../src/core/attached.js';
import type { Hosts } from '../../src/core/hosts.js';
import type { Micros, Platform, Random } from '../../src/core/ports.js';
import { drawRollout, type Rollout } from '../../src/core/rollout.js';
import type { Workload } from '../../src/core/run.js';
import { serverIds, type Stage } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import type { ActorType } from '../../src/kelpie/actor/actor.js';
import { callsThrough } from '../../src/kelpie/calls/calls.js';
import type { ClientContext } from '../shared/builders/kelpie-system.js';
import type { Days } from '../shared/days/days.js';
import { type BaseOperation, drawOperations, evenMoments } from '../shared/workloads/draw-operations.js';
import { LONG_DEADLINE_MICROS } from '../shared/workloads/history.js';
import { type Application, failureOf, type Owner, type User } from './application.js';
import { checkouts } from './checkouts.js';
import { metering } from './metering.js';
import { addresses, notes, topics } from './profiles.js';
import { renewals } from './renewals.js';
import { Tally } from './tally.js';
import { transfers } from './transfers.js';

const APPLICATIONS: readonly Application[] = [transfers, metering, renewals, checkouts, addresses, topics, notes];
const VISITED = [transfers, transfers, metering, metering, addresses];
const DAY_MICROS: Micros = 86_400 * SECOND;
/** Until the actors that report at their deactivation have done so. */
const REST_MICROS: Micros = 3 * SECOND;

export type Visit = BaseOperation & { readonly kind: 'visit'; readonly application: string };

/** A saved case may lack both. */
interface ApplicationFields {
  /** Their names. */
  readonly applications?: readonly string[];
  /** A rollout comes before the faults, so that nothing excuses what a stop loses. */
  readonly rollsOutFirst?: boolean;
}

type WithApplications = Workload & ApplicationFields;

/** A run ends at its first violation, so each leaves some applications out, and one bug does not hide the others. */
export const drawApplications = (random: Random): Required<ApplicationFields> => ({
  applications: APPLICATIONS.map(({ name }) => name).filter((name) => random.fork(name).chance(2, 3)),
  rollsOutFirst: random.chance(2, 3),
});

const applicationsOf = ({ applications = [] }: WithApplications): readonly Application[] =>
  APPLICATIONS.filter(({ name }) => applications.includes(name));

export const drawVisits = (random: Random, clients: number, chaosMicros: Micros): Visit[] =>
  drawOperations(random, clients, evenMoments(random.fork('sizes').between(5, 9), chaosMicros), (own, slot) => ({
    ...slot,
    op: `${slot.op}-visit`,
    kind: 'visit',
    application: own.pick(VISITED).name,
  }));

export function drawApplicationRollout(random: Random, workload: WithApplications, workMicros: Micros): Rollout | undefined {
  const rollout = drawRollout(random, { kinds: ['all-at-once', 'node-by-node'], hosts: serverIds(workload), workMicros });
  if (rollout === undefined || workload.rollsOutFirst !== true) return rollout;
  return { ...rollout, awaitsCall: true, atMicros: random.fork('first').int(SECOND), gapMicros: SECOND / 10 };
}

export function applicationActors({ clock, random }: Platform, { workload, isPrevious = false }: Stage): readonly ActorType[] {
  const deployment = { clock, random: random.fork('applications'), isPrevious };
  return [Tally, ...applicationsOf(workload).flatMap((application) => application.actors(deployment))];
}

const ownersOfRuns = new Attached<Hosts, ReadonlyMap<Application, Owner>>();

export class ApplicationClient {
  readonly #context: ClientContext;
  readonly #stage: Stage;
  readonly #owners: ReadonlyMap<Application, Owner>;

  constructor(context: ClientContext, stage: Stage) {
    this.#context = context;
    this.#stage = stage;
    this.#owners = ownersOfRuns.get(stage.hosts) ?? new Map(applicationsOf(stage.workload).map((one) => [one, one.owner()]));
    ownersOfRuns.set(stage.hosts, this.#owners);
  }

  async setUp(): Promise<void> {
    const { rollout } = this.#stage;
    const workload: WithApplications = this.#stage.workload;
    // On the slowest networks, a checkout takes longer than a stopping node has.
    const restore = this.#stage.evenOutNetwork();
    await this.#all('setUp');
    if (rollout !== undefined && workload.rollsOutFirst === true) {
      await Promise.all([this.#all('useDuringStops'), rollout.complete()]);
      await this.#context.platform.clock.sleep(REST_MICROS);
    }
    restore();
  }

  async perform({ op, application, deadlineMicros }: Visit): Promise<void> {
    for (const [{ name }, owner] of this.#owners) {
      if (name === application && owner.use !== undefined) await failureOf(owner.use(this.#user(op, deadlineMicros)));
    }
  }

  async verify(days: Pick<Days, 'sleep'>): Promise<void> {
    if (this.#owners.size === 0) return;
    await this.settle(() => days.sleep(2 * DAY_MICROS));
    await this.audit();
  }

  /** Ends what the owners have left open, and lets the applications come to rest. */
  async settle(rest: () => Promise<void>): Promise<void> {
    // Slow messages would make the days cost more than the rest of the run.
    const restore = this.#stage.evenOutNetwork();
    await this.#all('settle');
    await rest();
    restore();
  }

  async audit(): Promise<void> {
    const restore = this.#stage.evenOutNetwork();
    await Promise.all([...this.#owners].map(([application, owner]) => this.#audit(application, owner)));
    restore();
  }

  /** Ends after this time at the latest, so that the audit can say what is missing. */
  async awaitRest(microsMax: Micros): Promise<void> {
    const { clock } = this.#context.platform;
    const untilMicros = clock.monotonicMicros() + microsMax;
    for (const [{ name }, owner] of this.#owners) {
      const user = this.#user(`${name}-rest`);
      while ((await owner.isAtRest?.(user)) === false && clock.monotonicMicros() < untilMicros) await clock.sleep(REST_MICROS);
    }
  }

  async #all(step: 'setUp' | 'settle' | 'useDuringStops'): Promise<void> {
    await Promise.all([...this.#owners].map(async ([{ name }, owner]) => owner[step]?.(this.#user(`${name}-${step}`))));
  }

  async #audit({ name, rule }: Application, owner: Owner): Promise<void> {
    const op = `audit-of-${name}`;
    const breach = await owner.audit(this.#user(op));
    const answer = (): string | undefined => breach && `its owner expects that ${rule}, but ${breach}`;
    await this.#context.history.record({ op, kind: 'check', args: { rule }, answer }, async () => ({ kind: 'ok', result: breach ?? null }));
  }

  #user(name: string, deadlineMicros = LONG_DEADLINE_MICROS): User {
    const { client, platform } = this.#context;
    const { actor } = callsThrough(
      { invoke: (target, operation, payload, options) => client.invoke(target, operation, payload, { deadlineMicros, ...options }) },
      platform.clock,
    );
    return { name, actor, random: platform.random.fork(name), sleep: (micros) => platform.clock.sleep(micros) };
  }
}
