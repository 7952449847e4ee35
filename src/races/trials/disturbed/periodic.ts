/** A dependency misbehaves during a periodic job. After a lost connection its next run must come, and a run that overtakes a slow one must not repeat its work. */
import { z } from 'zod';
import type { Message, Observation } from '../../observation.js';
import type { Profile } from '../../profile.js';
import type { Line } from '../../service/line.js';
import type { TrialStage } from '../../service/stage.js';
import { sleep, until } from '../../service/waiting.js';
import { patternOf } from '../../sources.js';
import { isToStore } from '../../stores/lookup.js';
import { BASELINE_FIELDS, TRIAL_FIELDS } from '../../trial.js';
import { type KnownProblem, withoutBaselines } from '../known-problem.js';
import { landingAfterFailure, landingFor, wake } from '../participants/dates.js';
import { TICK } from '../participants/job-trial.js';
import { nameOfPeriodic, whenOf } from '../participants/job.js';
import { type Periodic, periodicJobs, profileOfJob } from '../participants/periodic.js';
import { type PlannedTrial, type Planning, quoted } from '../planned-trial.js';
import type { Round, TrialKind } from '../trial-kind.js';
import { crashOf, EXIT, PROBLEMS, STOPPED } from './assess.js';
import { type Exits, exitsIn, MARGIN_MS, shownDelay } from './play.js';
import { DELAY_MS_MAX } from './slow.js';
import { doneTwiceIn } from './twice.js';

const DISTURBED_JOB = z.strictObject({
  kind: z.literal(['dropped-job', 'slow-job']),
  ...TRIAL_FIELDS,
  ...BASELINE_FIELDS,
  tick: TICK,
  /** The signature of the message that is disturbed, unless this is the baseline. */
  at: z.string(),
  /** Without it, the connection is dropped. */
  delayMs: z.number().min(0).optional(),
});
type DisturbedJob = z.infer<typeof DISTURBED_JOB>;

interface Runs extends Observation, Exits {
  /** Whether the job has begun again: after the drop, or during the delay. */
  readonly hasRunAgain: boolean;
  /** When it closed the connection of the slow reply, since its message. */
  readonly gaveUpMs: number | undefined;
}

async function play(trial: DisturbedJob, stage: TrialStage): Promise<Runs> {
  const { tick, at, delayMs, isBaseline } = trial;
  const { tap, service } = stage;
  await stage.open(trial);
  const previous = await service.state([]);
  const { habits } = tap;
  let reached: { readonly line: Line; readonly atMs: number } | undefined;
  let hasRunAgain = false;
  tap.habits = { ...habits, background: [], occasional: [] };
  tap.onStep = ({ signature, text }, line) => {
    hasRunAgain ||= reached !== undefined && signature === tick.first && reached.line.closedMs === undefined;
    if (reached !== undefined || signature !== at) return;
    reached = { line, atMs: tap.nowMs() };
    if (isBaseline === true) return;
    const what = delayMs === undefined ? 'drops the connection instead of taking' : `takes ${delayMs / 1_000} s to reply to`;
    stage.emit({ type: 'races.disturb', text: `${line.peer} ${what} ${quoted(text)}` });
    if (delayMs === undefined) line.drop();
    else line.delayReply(delayMs);
  };

  const dateMs = tick.dateMs ?? Date.now() + tick.fromMs;
  service.hosts.skipTo(landingFor(dateMs));
  stage.emit({ type: 'races.watch', as: 'job' });
  await wake(stage, () => reached !== undefined);
  stage.hasMissed = reached === undefined;
  if (delayMs === undefined) {
    await sleep(habits.settleMs);
    hasRunAgain = false;
    tap.onStep = ({ signature }) => void (hasRunAgain ||= signature === tick.first);
    service.hosts.skipTo(landingAfterFailure(dateMs, tick));
    await wake(stage, () => hasRunAgain);
  } else await until(() => isBaseline !== true && reached?.line.isOpen !== true, (reached?.atMs ?? 0) + delayMs - tap.nowMs());

  const closedMs = reached?.line.closedMs ?? Number.POSITIVE_INFINITY;
  const waitedMs = Math.floor(closedMs - (reached?.atMs ?? 0));
  tap.onStep = undefined;
  tap.habits = habits;
  const outcome = await stage.outcomeOf([], []);
  return { ...outcome, previous, hasRunAgain, gaveUpMs: waitedMs < (delayMs ?? 0) ? waitedMs : undefined, ...exitsIn(stage) };
}

function planning(
  kind: DisturbedJob['kind'],
  pointsOf: (job: Periodic) => readonly Message[],
  delayMs?: number,
): Round<DisturbedJob>['plan'] {
  return async (search: Planning): Promise<readonly PlannedTrial<DisturbedJob>[]> => {
    const like = search.profiles.find(({ touches }) => touches.some(isToStore));
    if (like === undefined || search.survey.options.skip.includes('job')) return [];
    return (await periodicJobs(search)).flatMap((job) =>
      [...new Set(pointsOf(job).map(({ signature }) => signature))].map((at) => ({
        trial: { kind, before: job.trial.before, sent: [], instances: 1, tick: job.trial.tick, at, delayMs },
        profiles: [profileOfJob(job.steps, like)],
      })),
    );
  };
}

const COMMON = {
  schema: DISTURBED_JOB,
  isRace: false,
  needsOwnStart: () => true,
  play,
  baselines: (trial) => ({ usual: [{ ...trial, isBaseline: true }], others: [] }),
  labelOf: () => 'undisturbed',
  onCrash: (_planned, mayCrash) => crashOf(mayCrash),
  diagnose({ trial, profiles }, { problem }) {
    const { kind, remedy, scope = 'route' } = problem as KnownProblem;
    return { kind, remedy, scope, culprit: profiles[0] as Profile, ...(scope === 'route' && { subject: patternOf(trial.tick.text) }) };
  },
} satisfies Partial<TrialKind<DisturbedJob>>;

export const droppedJobKind: TrialKind<DisturbedJob> = {
  ...COMMON,
  names: ['dropped-job'],
  option: 'drop',
  rounds: [{ rank: 54, plan: planning('dropped-job', ({ steps, write }) => [...steps.slice(0, 1), write]) }],
  participantsOf: ({ trial }) => [[nameOfPeriodic(trial.tick), 'with a lost connection']],

  assess(_trial, outcome: Runs, judge) {
    if (outcome.hasExited) return withoutBaselines(EXIT, { ...outcome, state: [] });
    const hasStopped = !outcome.hasRunAgain && judge.outcomesOf([]).every((usual) => (usual as Runs).hasRunAgain);
    return withoutBaselines(hasStopped ? STOPPED : undefined, { ...outcome, state: [] });
  },

  describe: ({ trial: { tick, at } }) => `${whenOf(tick)}, a periodic job lost its connection at ${quoted(at)}`,
};

/** Only a job that comes again within the delay can overtake itself. */
function callsOfFrequentJob({ trial: { tick }, steps }: Periodic): readonly Message[] {
  return (tick.periodMs ?? DELAY_MS_MAX) < DELAY_MS_MAX ? steps.filter((step) => !isToStore(step)).slice(0, 1) : [];
}

export const slowJobKind: TrialKind<DisturbedJob> = {
  ...COMMON,
  names: ['slow-job'],
  option: 'stall',
  rounds: [{ rank: 51, plan: planning('slow-job', callsOfFrequentJob, DELAY_MS_MAX) }],
  participantsOf: ({ trial }) => [[nameOfPeriodic(trial.tick), 'with a slow reply']],

  assess(_trial, outcome: Runs, judge) {
    if (outcome.hasExited) return withoutBaselines(EXIT, { ...outcome, state: [] });
    // A call that is repeated after its timeout is the same as after a kill.
    if (!outcome.hasRunAgain || outcome.gaveUpMs !== undefined) return { excuses: [] };
    const sources = doneTwiceIn(outcome, outcome.previous ?? [], judge);
    const isRight = judge.outcomesOf([]).length > 0 && sources.length === 0;
    return {
      objection: isRight ? undefined : { problem: PROBLEMS.twiceByDelay, outcome, expected: judge.baselines, sources },
      excuses: [],
    };
  },

  async followUp(result, search) {
    const { planned, observation } = result;
    const { hasRunAgain, gaveUpMs } = (observation as Runs | undefined) ?? {};
    if (hasRunAgain !== true || gaveUpMs === undefined || planned.trial.delayMs !== DELAY_MS_MAX) return [result];
    const atLastMoment: DisturbedJob = { ...planned.trial, delayMs: gaveUpMs - MARGIN_MS };
    return search.run({ ...planned, trial: atLastMoment });
  },

  describe: ({ trial: { tick, at, delayMs = 0 } }) =>
    `${whenOf(tick)}, a periodic job had to wait ${shownDelay(delayMs)} for the reply to ${quoted(at)}`,
};
