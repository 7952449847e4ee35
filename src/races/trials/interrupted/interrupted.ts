/** A request is killed, loses its client or loses the response to a call. Then it is retried. */
import type { FaultDraw } from '../../../core/run.js';
import type { Habits } from '../../habits.js';
import type { AppStep } from '../../observation.js';
import { isWriter, type Profile } from '../../profile.js';
import { nameOfMessage } from '../../trial.js';
import { type PlannedTrial, shownMessage } from '../planned-trial.js';
import type { TrialKind } from '../trial-kind.js';
import { assessInterruption, neverOnceAndTwice } from './assess.js';
import { diagnoseInterruption } from './diagnose.js';
import { afterLease, withoutReading } from './follow-up.js';
import { type Interrupted, INTERRUPTED, playInterrupted } from './play.js';

/** A case names its faults by their ids, and the runner supplies them. */
const KILL_FAULT = 'crash/kill-process';
const RESTART_MICROS = 100_000;

type Interruption = PlannedTrial<Interrupted>;

function interruptionOf(profile: Profile, how: Pick<Interrupted, 'kind' | 'worker' | 'lostAt' | 'rewritten'>): Interruption {
  return { trial: { ...how, before: [], sent: [{ name: profile.name }], instances: 1, readsInterrupted: true }, profiles: [profile] };
}

function killBefore({ address }: AppStep, profile: Profile, target: Pick<Interrupted, 'worker' | 'rewritten'>): Interruption {
  // Without its machine, so that it loses only its memory.
  const params = { startMicros: 0, durationMicros: RESTART_MICROS, nodes: [address.host] };
  const fault: FaultDraw = { id: KILL_FAULT, label: `${KILL_FAULT}#1`, params, before: address };
  return { ...interruptionOf(profile, { kind: 'kill', ...target }), faults: [fault] };
}

/** Of the steps between two effects, a kill before the last one stands for all. After the response, polling may have effects that are no steps. */
function crashPointsOf(profile: Profile): readonly AppStep[] {
  const steps = profile.steps.filter(({ kind }) => kind !== 'timer');
  const responseAt = steps.findIndex(({ kind }) => kind === 'response');
  const points = steps.filter(({ isRevocable }, at) => isRevocable !== true || at > responseAt);
  // Before the first effect, the request is not sent.
  return points.length > 1 ? points.slice(1) : points;
}

/**
 * A kill of the app between any two of its effects, and of a worker before each message. A client that disconnects, and
 * a lost response to each call that writes.
 */
function interruptionsOf(profile: Profile, habits: Habits): readonly Interruption[] {
  const rewritten = habits.rewritten?.filter((source) => !profile.writes.has(source) && !profile.changed.includes(source)) ?? [];
  const calls = profile.touches.filter(({ protocol, isWrite }) => protocol === 'call' && isWrite);
  return [
    ...crashPointsOf(profile).map((step) => killBefore(step, profile, rewritten.length === 0 ? {} : { rewritten })),
    ...profile.workerSteps.map((step) => killBefore(step, profile, { worker: step.address.host })),
    interruptionOf(profile, { kind: 'lose' }),
    ...calls.map((call) => interruptionOf(profile, { kind: 'lose', lostAt: nameOfMessage(call) })),
  ];
}

function interruptionText(interruption: Interruption): string {
  const { kind, worker, lostAt } = interruption.trial;
  if (kind === 'kill') return worker === undefined ? 'was killed halfway' : `was interrupted by a kill of the host ${worker}`;
  return lostAt === undefined ? 'lost its client' : `lost the response to ${shownMessage(interruption, lostAt)}`;
}

export const interruptedKind: TrialKind<Interrupted> = {
  names: ['kill', 'lose'],
  schema: INTERRUPTED,
  isRace: false,
  needsOwnStart: ({ kind, isPatient }) => kind === 'kill' || isPatient === true,
  rounds: [{ rank: 30, plan: ({ profiles, habits }) => profiles.filter(isWriter).flatMap((one) => interruptionsOf(one, habits)) }],
  countsAs: ({ kind }) => [kind === 'kill' ? 'crashPoints' : 'lostResponses'],
  participantsOf: ({ trial: { kind, worker, sent } }) =>
    sent.map(({ name }) => [worker === undefined ? name : `the job of ${name}`, kind === 'kill' ? 'killed' : 'with a lost response']),
  play: playInterrupted,
  baselines: neverOnceAndTwice,
  assess: assessInterruption,

  async followUp(result, search) {
    const unobserved = await withoutReading(result, search);
    return [await afterLease(unobserved, search)];
  },

  diagnose: diagnoseInterruption,
  describe: (interruption) => `${interruption.trial.sent[0]?.name} ${interruptionText(interruption)}`,
};
