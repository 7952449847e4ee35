/**
 * Whatever does work is a participant, like a request: a periodic job, a worker of a queue, or what a request leaves behind. It is held against the
 * requests that use its data, runs on two instances, and is killed. `interrupted/` has the kills of the jobs that requests start.
 */
import type { Profile } from '../../profile.js';
import { DAY_MS, patternOf } from '../../sources.js';
import { type Diagnosis, type Objection, type Problem, quoted, shownMessage } from '../planned-trial.js';
import { FOR_REPEATED_CALL, remedyInStore } from '../remedies.js';
import type { TrialKind } from '../trial-kind.js';
import { assessJob, baselinesOfJob, JOB_PROBLEMS } from './assess.js';
import { mayWait, planCaused } from './caused.js';
import { type Job, JOB, type PlannedJob, type Tick } from './job-trial.js';
import { planPeriodic } from './periodic.js';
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

function remedyOfCaused({ sent, holdsJobAt, mayWait: readsFirst, instances }: Job): string {
  if (sent[1]?.holdAt !== undefined) return REMEDIES.requestHeld;
  if (holdsJobAt === undefined) return REMEDIES.blind;
  return readsFirst === true && instances === 1 ? REMEDIES.jobHeld : REMEDIES.twoJobs;
}

function diagnosisOfOne({ worker, instances }: Job, problem: Problem): Pick<Diagnosis, 'kind' | 'remedy'> | undefined {
  const named = OF_ONE_JOB.get(problem);
  const isOfTwoApps = worker === undefined && instances === 2;
  return named !== undefined && isOfTwoApps ? { ...named, remedy: `${named.remedy} ${REMEDIES.oneApp}` } : named;
}

function diagnose({ trial, profiles }: PlannedJob, { problem }: Objection): Diagnosis {
  const culprit = profiles[0] as Profile;
  const ofOne = diagnosisOfOne(trial, problem);
  if (trial.tick === undefined) return { culprit, ...(ofOne ?? { kind: CAUSED, remedy: remedyOfCaused(trial) }) };
  const named = ofOne ?? { kind: PERIODIC, remedy: remedyInStore(PERIODIC, culprit.result.messages) ?? REMEDIES.periodic };
  return { ...named, culprit, scope: 'route', subject: patternOf(trial.tick.text) };
}

export function whenOf({ fromMs, dateMs }: Tick): string {
  if (dateMs === undefined || fromMs < DAY_MS / 24) return `After ${Math.round(fromMs / 1_000)} s`;
  return `At ${new Date(dateMs).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
}

export const nameOfPeriodic = ({ text }: Tick): string => `the periodic job ${quoted(patternOf(text))}`;

function describe(planned: PlannedJob): string {
  const { tick, sent, holdsJobAt, isKilled, instances } = planned.trial;
  const when = tick === undefined ? '' : `${whenOf(tick)}, `;
  const job = tick === undefined ? `the job of ${sent[0]?.name}` : 'a periodic job';
  const request = sent[tick === undefined ? 1 : 0];
  const held = `${when}${tick === undefined ? `The job of ${sent[0]?.name}` : job} was ${isKilled === true ? 'killed' : 'held'} before ${quoted(holdsJobAt ?? '')}`;
  if (isKilled === true) return held;
  if (request === undefined)
    return holdsJobAt === undefined
      ? `${when}${job} sent ${quoted(tick?.text ?? '')} on each of two instances`
      : `${held} while a second instance ran`;
  if (holdsJobAt !== undefined) return `${held} while ${request.name} ran${instances === 2 ? ', with its job on a second instance' : ''}`;
  if (request.holdAt === undefined) return `${request.name} came before ${job} had begun`;
  const message = shownMessage({ ...planned, profiles: planned.profiles.slice(-1) }, request.holdAt);
  return `${when}${request.name} was held before ${message} while ${job} ran${tick === undefined ? '' : ` ${quoted(tick.text)}`}`;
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
  needsOwnStart: ({ tick, sent, worker, instances }) =>
    tick !== undefined || sent.length === 0 || (worker !== undefined && instances === 2),
  play: playJob,
  baselines: baselinesOfJob,
  assess: assessJob,

  async followUp(result, search) {
    const { planned } = result;
    const isExcusable = result.objection !== undefined && planned.trial.tick === undefined && (await mayWait(planned, search));
    return [isExcusable ? await search.assess({ ...planned, trial: { ...planned.trial, mayWait: true } }) : result];
  },

  participantsOf({ trial: { tick, sent, isKilled, instances } }) {
    const job = tick === undefined ? `the job of ${sent[0]?.name}` : nameOfPeriodic(tick);
    const onInstances = instances === 2 ? 'on two instances' : 'against a request';
    const requests = sent.slice(tick === undefined ? 1 : 0).map(({ name }) => [name, 'against a job'] as const);
    return [[job, isKilled === true ? 'killed' : onInstances], ...requests];
  },

  labelOf({ kind, tick, sent, isAfter, isKilled, holdsJobAt, instances }: Job) {
    const names = sent.map(({ name }) => name).join(', then ');
    if (kind !== 'job') return names || 'not sent';
    if (isKilled === true) return holdsJobAt === undefined ? 'both runs' : 'only the next run';
    if (sent.length === 0) return instances === 2 ? 'two runs in turn' : 'only the job';
    return isAfter === true && tick !== undefined ? `the job, then ${names}` : `${names}, then the job`;
  },

  diagnose,
  describe,
};
