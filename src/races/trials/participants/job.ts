/**
 * Whatever does work is a participant, like a request: a periodic job, a worker of a queue, or what a request leaves behind. It is held against the
 * requests that use its data, runs on two instances, and is killed. `interrupted/` has the kills of the jobs that requests start.
 */
import { sentAfterResponse } from '../../observation.js';
import type { Profile } from '../../profile.js';
import { DAY_MS, patternOf } from '../../sources.js';
import { type Diagnosis, type Objection, type Problem, quoted, shownMessage } from '../planned-trial.js';
import { canJoin } from '../../transactions.js';
import { FOR_REPEATED_CALL, remedyInStore } from '../remedies.js';
import type { TrialKind } from '../trial-kind.js';
import { assessJob, baselinesOfJob, JOB_PROBLEMS } from './assess.js';
import { mayWait, planCaused } from './caused.js';
import { isWatch, type Job, JOB, type JobCause, modeOf, orderOf, type PlannedJob, type Tick } from './job-trial.js';
import { planPeriodic } from './periodic-trials.js';
import { playJob } from './play.js';

const PERIODIC = 'race with a periodic job';
const CAUSED = 'race with a job';

const REMEDIES = {
  periodic:
    "Repeat the job's condition in its write (delete ... where id = $1 and expires_at < now()), or lock the rows in both the job and the request.",
  jobHeld:
    'Let the job claim its work before it acts, with a write that repeats its condition (update ... where id = $1 and status = $2), and check the result. Or lock the row in the job and the request.',
  requestHeld: "Repeat the request's condition in its write and check the result, or lock the row when the request reads it.",
  twoJobs: 'Two jobs can run at once, and in any order. Compute the new value in the store, or lock the row and read it in the job.',
  blind: 'The job writes what was true when it was queued. Let it read the current data, or put its condition into its write.',
  twice:
    'Let an instance claim each item before its work, with a write that only one can win (update ... where done_on < today) and that outlasts the run.',
  oneApp: "If only one instance ever runs, declare 'instances: 1'.",
  halfDone: 'Put the work on an item, and the mark that it is done, into one transaction.',
  unavoidable:
    'A kill can always fall between a call and its record. Claim first to risk a loss, or record afterwards to risk a repetition.',
  entry: 'This is harmless if the entry is only a log. Otherwise write it in one transaction with the work.',
} as const;

const OF_ONE_JOB = new Map<Problem, Pick<Diagnosis, 'kind' | 'remedy'>>([
  [JOB_PROBLEMS.twice, { kind: 'duplicate work on two instances', remedy: REMEDIES.twice }],
  [JOB_PROBLEMS.twiceAsOften, { kind: 'duplicate work on two instances', remedy: REMEDIES.twice }],
  [JOB_PROBLEMS.halfDone, { kind: 'unsafe recovery', remedy: REMEDIES.halfDone }],
  [JOB_PROBLEMS.unreadEntry, { kind: 'entry outside the transaction', remedy: REMEDIES.entry }],
  [JOB_PROBLEMS.repeatedCall, { kind: 'repeated call', remedy: FOR_REPEATED_CALL }],
  [JOB_PROBLEMS.repeatedMail, { kind: 'repeated call', remedy: REMEDIES.unavoidable }],
  [JOB_PROBLEMS.lostCall, { kind: 'missing call', remedy: REMEDIES.unavoidable }],
]);

function remedyOfCaused(trial: Job): string {
  const { order, rival } = modeOf(trial);
  if (rival?.holdAt !== undefined) return REMEDIES.requestHeld;
  if (order.kind !== 'hold') return REMEDIES.blind;
  return trial.mayWait === true && trial.instances === 1 ? REMEDIES.jobHeld : REMEDIES.twoJobs;
}

function diagnosisOfOne(trial: Job, problem: Problem, culprit: Profile): Pick<Diagnosis, 'kind' | 'remedy'> | undefined {
  const named = OF_ONE_JOB.get(problem);
  const ofJob =
    modeOf(trial).cause.kind === 'request' ? [...sentAfterResponse(culprit.result), ...culprit.workerMessages] : culprit.result.messages;
  const needsTransaction = named?.remedy === REMEDIES.halfDone || named?.remedy === REMEDIES.entry;
  if (needsTransaction && !canJoin(ofJob)) return { ...named, remedy: '' };
  const isOfTwoApps = trial.worker === undefined && trial.instances === 2;
  return named !== undefined && isOfTwoApps ? { ...named, remedy: `${named.remedy} ${REMEDIES.oneApp}` } : named;
}

function diagnose({ trial, profiles }: PlannedJob, { problem }: Objection): Diagnosis {
  const culprit = profiles[0] as Profile;
  const ofOne = diagnosisOfOne(trial, problem, culprit);
  const { cause } = modeOf(trial);
  if (cause.kind === 'request') return { culprit, ...(ofOne ?? { kind: CAUSED, remedy: remedyOfCaused(trial) }) };
  const named = ofOne ?? { kind: PERIODIC, remedy: remedyInStore(PERIODIC, culprit.result.messages, REMEDIES.periodic) };
  return { ...named, culprit, scope: 'route', subject: patternOf(cause.tick.text) };
}

export function whenOf({ fromMs, dateMs }: Tick): string {
  if (dateMs === undefined || fromMs < DAY_MS / 24) return `After ${Math.round(fromMs / 1_000)} s`;
  return `At ${new Date(dateMs).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
}

export const nameOfPeriodic = ({ text }: Tick): string => `the periodic job ${quoted(patternOf(text))}`;

/** How a sentence names the job: at its start, and further on. `when` begins a sentence that starts with a request. */
function wordsFor(cause: JobCause): { readonly when: string; readonly subject: string; readonly job: string } {
  if (cause.kind === 'request') return { when: '', subject: `The job of ${cause.sent.name}`, job: `the job of ${cause.sent.name}` };
  const when = `${whenOf(cause.tick)}, `;
  return { when, subject: `${when}a periodic job`, job: 'a periodic job' };
}

function describe(planned: PlannedJob): string {
  const { cause, order, rival } = modeOf(planned.trial);
  const { when, subject, job } = wordsFor(cause);
  if (order.kind === 'kill') return `${subject} was killed before ${quoted(order.at ?? '')}`;
  if (order.kind === 'hold') {
    const where = rival !== undefined && planned.trial.instances === 2 ? ', with its job on a second instance' : '';
    return `${subject} was held before ${quoted(order.at)} while ${rival?.name ?? 'a second instance'} ran${where}`;
  }
  const write = cause.kind === 'date' ? ` ${quoted(cause.tick.text)}` : '';
  if (rival === undefined) return `${subject} sent${write} on each of two instances`;
  if (rival.holdAt === undefined) return `${rival.name} came before ${job} had begun`;
  const message = shownMessage({ ...planned, profiles: planned.profiles.slice(-1) }, rival.holdAt);
  return `${when}${rival.name} was held before ${message} while ${job} ran${write}`;
}

function labelOf(baseline: Job): string {
  const names = baseline.sent.map(({ name }) => name).join(', then ');
  // The baselines of a job that a request starts include plain serial runs.
  if (baseline.kind !== 'job') return names || 'not sent';
  const order = orderOf(baseline);
  if (order.kind === 'kill') return order.at === undefined ? 'both runs' : 'only the next run';
  if (names === '') return baseline.instances === 2 ? 'two runs in turn' : 'only the job';
  return order.kind === 'job-first' ? `the job, then ${names}` : `${names}, then the job`;
}

export const jobKind: TrialKind<Job> = {
  names: ['job'],
  option: 'job',
  schema: JOB,
  isRace: true,
  rounds: [
    { rank: 46, plan: planCaused },
    { rank: 46, plan: planPeriodic },
  ],
  needsOwnStart: (trial) => isWatch(trial) || trial.tick !== undefined || (trial.worker !== undefined && trial.instances === 2),
  play: playJob,
  baselines: baselinesOfJob,
  assess: assessJob,

  async followUp(result, search) {
    const { planned } = result;
    const isOfRequest = modeOf(planned.trial).cause.kind === 'request';
    const isExcusable = result.objection !== undefined && isOfRequest && (await mayWait(planned, search));
    return [isExcusable ? await search.assess({ ...planned, trial: { ...planned.trial, mayWait: true } }) : result];
  },

  participantsOf({ trial }) {
    const { cause, order, rival } = modeOf(trial);
    const job = cause.kind === 'date' ? nameOfPeriodic(cause.tick) : wordsFor(cause).job;
    const meeting = trial.instances === 2 ? 'on two instances' : 'against a request';
    const requests = rival === undefined ? [] : [[rival.name, 'against a job'] as const];
    return [[job, order.kind === 'kill' ? 'killed' : meeting], ...requests];
  },

  labelOf,
  diagnose,
  describe,
};
