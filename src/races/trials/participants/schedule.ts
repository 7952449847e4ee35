/**
 * A request against its own work: the job that it has queued, or two branches that it runs at once. Each of two steps that conflict is held
 * while the other side goes on. One request alone must leave the same state in both orders.
 */
import { z } from 'zod';
import { conflict } from '../../access.js';
import type { Habits } from '../../habits.js';
import type { Rules } from '../../judge/rules.js';
import type { Message, Observation } from '../../observation.js';
import type { Profile } from '../../profile.js';
import { outlasting } from '../../service/client.js';
import type { TrialStage } from '../../service/stage.js';
import { sleep, until } from '../../service/waiting.js';
import { isMultiplexed, isToStore } from '../../stores/lookup.js';
import { BASELINE_FIELDS, MESSAGE_NAME, nameOfMessage, type Sent, TRIAL_FIELDS } from '../../trial.js';
import { holdMsOf } from '../concurrent/pairs.js';
import { watchForTimeout } from '../concurrent/play.js';
import { sending } from '../known-problem.js';
import { type Problem, quoted } from '../planned-trial.js';
import type { TrialKind } from '../trial-kind.js';
import { isBookkeeping, jobOf } from './work.js';

const HOLDS_MAX = 3;

const SCHEDULE = z.strictObject({
  kind: z.literal('schedule'),
  ...TRIAL_FIELDS,
  ...BASELINE_FIELDS,
  holds: MESSAGE_NAME,
  /** The step that overtakes it. The baseline holds that one instead. */
  against: MESSAGE_NAME,
  holdMs: z.number().min(0),
  /** Whether `against` belongs to background work, and not to another branch of the request. */
  isOfJob: z.boolean(),
});
export type Schedule = z.infer<typeof SCHEDULE>;

export const SCHEDULE_KIND = 'race with its own work';
const PROBLEM: Problem = {
  level: 'error',
  id: 'other-order',
  says: 'left another outcome than in the opposite order',
  label: 'this order',
  isOfOne: true,
};
const REMEDIES = {
  job: 'Queue the job after the last write and the commit of the request, so that the worker cannot come before them.',
  branch: 'Await each of these steps before the next one begins.',
} as const;

export const referenceOf = (trial: Schedule): Schedule => ({ ...trial, holds: trial.against, against: trial.holds, isBaseline: true });

/**
 * Suppose a request begins a transaction, inserts an order, and adds a job to Redis before its commit. A worker in the app then starts before the
 * response. Its steps are those on another connection to that database, while the transaction is open.
 */
function earlyJobSteps({ touches }: Profile, rules: Rules): readonly Message[] {
  const queues = ({ commits, writes }: Message): boolean => commits && rules.polled?.some((source) => writes.has(source)) === true;
  return touches.filter((step, at) => {
    const earlier = touches.slice(0, at);
    const edge = earlier.findLast(({ transaction }) => transaction !== undefined);
    const isBeside = edge?.transaction === 'begin' && (edge.session ?? edge.connection) !== (step.session ?? step.connection);
    return step.isStep && isBeside && step.protocol === edge.protocol && earlier.slice(earlier.indexOf(edge)).some(queues);
  });
}

/** An early webhook has a kind of its own. */
export function schedulesOf(profile: Profile, rules: Rules, habits: Habits): readonly Schedule[] {
  if (profile.causesWebhooks) return [];
  const background = [...earlyJobSteps(profile, rules), ...jobOf(profile, rules)];
  const own = profile.touches.filter((one) => one.isStep && isToStore(one) && !background.includes(one) && !isBookkeeping(one, rules));

  const trials = own.flatMap((step): readonly Schedule[] => {
    const earlier = profile.touches.slice(0, profile.touches.indexOf(step));
    // A hold before the request's first commit cannot let its job come early, since no worker knows of that job yet.
    const isHandedOver = earlier.some((one) => one.commits && isToStore(one));
    const isBranch = (other: Message): boolean => other.connection !== step.connection && !isMultiplexed(other) && !earlier.includes(other);
    const against = [...(isHandedOver ? background : []), ...own.filter(isBranch)].find((other) => conflict(step, other));
    if (against === undefined) return [];
    const isOfJob = background.includes(against);
    // Polling may find the job a whole period later.
    const holdMs = holdMsOf([profile]) + (isOfJob && habits.background.length > 0 ? habits.settleMs : 0);
    return [{ kind: 'schedule', ...sending(profile), holds: nameOfMessage(step), against: nameOfMessage(against), holdMs, isOfJob }];
  });
  return trials.slice(-HOLDS_MAX);
}

async function play(trial: Schedule, stage: TrialStage): Promise<Observation> {
  const { holds, holdMs } = trial;
  const { tap } = stage;
  await stage.open(trial);
  let seen = 0;
  const isHeld = tap.holdFirst(({ signature }) => signature === holds.signature && ++seen === holds.occurrence);
  const started = stage.start(outlasting(2 * holdMs + tap.habits.settleMs, trial.sent[0] as Sent));
  await until(isHeld, holdMs + tap.habits.settleMs);
  stage.hasMissed = !isHeld();
  const isTimedOut = started.isDone() ? undefined : watchForTimeout(started);
  await sleep(holdMs);
  const hasTimedOut = isTimedOut?.() === true;
  tap.release();
  const result = await started.result;
  return { ...(await stage.outcomeOf([result])), ...(hasTimedOut && { hasTimedOut }) };
}

export const scheduleKind: TrialKind<Schedule> = {
  names: ['schedule'],
  schema: SCHEDULE,
  isRace: true,
  countsAs: () => ['interleavings'],
  // It comes first, because what it finds varies in all other trials of the request too.
  rounds: [
    {
      rank: 5,
      plan: ({ profiles, rules, habits }) =>
        profiles.flatMap((profile) => schedulesOf(profile, rules, habits).map((trial) => ({ trial, profiles: [profile] }))),
    },
  ],
  play,
  baselines: (trial) => ({ usual: [referenceOf(trial)], others: [] }),
  participantsOf: ({ trial }) => trial.sent.map(({ name }) => [name, 'against its own work']),
  labelOf: () => 'opposite order',

  assess(_trial, outcome, judge) {
    const { results, state } = outcome;
    const references: readonly Observation[] = judge.outcomesOf(results);
    if (references.length > 0 && [outcome, ...references].some(({ hasTimedOut }) => hasTimedOut)) return { excuses: [] };
    // A job that has come too early may note its failure, and succeed at its next attempt.
    const leniency = { hasAttempts: true, interruption: { first: outcome, state, done: results } };
    const match = judge.hasStatuses(results) ? judge.findMatch(results, state, leniency) : undefined;
    return match ?? { objection: { problem: PROBLEM, outcome, expected: judge.baselinesOf(results) }, excuses: [] };
  },

  diagnose: ({ trial, profiles }) => ({
    kind: SCHEDULE_KIND,
    culprit: profiles[0] as Profile,
    remedy: trial.isOfJob ? REMEDIES.job : REMEDIES.branch,
  }),

  describe({ trial: { sent, holds, against, isOfJob } }) {
    const other = isOfJob ? 'the background work that it had started' : 'another branch of the same request';
    return `${sent[0]?.name} was sent alone, and held before ${quoted(holds.signature)}. Meanwhile ${other} went on, which uses the same data in ${quoted(against.signature)}`;
  },
};
