/** A request that has claimed something waits for a slow call. At the last moment it comes again, when the claim may have expired. */
import { z } from 'zod';
import type { Observation } from '../../observation.js';
import type { Profile } from '../../profile.js';
import { outlasting } from '../../service/client.js';
import type { TrialStage } from '../../service/stage.js';
import { inTurn, type Sent, type Serial, TRIAL_FIELDS } from '../../trial.js';
import { assessRace, RACE_PROBLEMS, serialOrders } from '../concurrent/assess.js';
import { type PlannedTrial, quoted } from '../planned-trial.js';
import type { TrialKind } from '../trial-kind.js';
import { withoutExpiring } from './assess.js';
import { delaying, type Disturbed, MARGIN_MS, participantOf, POINT, reach, shownDelay, waitFor } from './play.js';

const LEASE = z.strictObject({
  kind: z.literal('lease'),
  ...TRIAL_FIELDS,
  at: POINT,
  delayMs: z.number().min(0),
  /** When the second request is sent, since the call. */
  againMs: z.number().min(0),
});
type Lease = z.infer<typeof LEASE>;

interface Contested extends Observation {
  /** Whether the first request had ended before the second. It then holds nothing, and other trials retry it. */
  readonly isOver: boolean;
}

export function leaseOf({ trial: { at, sent }, profiles }: PlannedTrial<Disturbed>, delayMs: number): PlannedTrial<Lease> {
  const againMs = Math.max(0, delayMs - Math.ceil(profiles[0]?.result.durationMs ?? 0) - MARGIN_MS);
  return {
    trial: { kind: 'lease', before: [], sent: [...sent, ...sent], instances: 1, at, delayMs, againMs },
    profiles: [...profiles, ...profiles],
  };
}

async function play(trial: Lease, stage: TrialStage): Promise<Contested> {
  const { at, delayMs, againMs } = trial;
  const sent = outlasting(delayMs, trial.sent[0] as Sent);
  await stage.open(trial);
  const reached = await reach(stage, sent, at, delaying(stage, at, delayMs));
  stage.hasMissed = reached.line === undefined;
  if (!stage.hasMissed) await waitFor(stage, reached, againMs);
  const isOver = reached.started.isDone();
  const results = await Promise.all([reached.started.result, stage.start(sent).result]);
  stage.tap.onStep = undefined;
  return { ...(await stage.outcomeOf(results)), isOver };
}

export const leaseKind: TrialKind<Lease> = {
  names: ['lease'],
  option: 'stall',
  schema: LEASE,
  isRace: true,
  // A slow reply leads to it.
  rounds: [],
  participantsOf: ({ trial }) => [[participantOf(trial.at, trial.sent), 'with a slow reply']],
  play,

  baselines(trial, habits) {
    const { usual, others } = serialOrders(trial, habits);
    // A limit may reset between two requests that are so far apart.
    const apart: Serial = { ...inTurn(trial.sent), recoveryMs: trial.againMs };
    return { usual, others: [...others, apart] };
  },

  assess({ delayMs }, observation: Contested, whole) {
    if (observation.isOver) return { excuses: [] };
    const { judge, without } = withoutExpiring(whole, delayMs);
    const { objection, excuses } = assessRace(without(observation), judge);
    return { objection: objection?.problem === RACE_PROBLEMS.state ? objection : undefined, excuses };
  },

  diagnose: ({ profiles }) => ({
    kind: 'lease shorter than its work',
    culprit: profiles[0] as Profile,
    remedy:
      'Give the call a deadline that is shorter than the lock or claim, or renew that while the call runs. Let the last write check that the claim is still its own.',
  }),

  describe: ({ trial: { sent, at, againMs } }) =>
    `${sent[0]?.name} had waited ${shownDelay(againMs)} for the reply to ${quoted(at.text)} when another ${sent[0]?.name} ran`,
};
