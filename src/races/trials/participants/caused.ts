/** Plans the trials of the jobs that requests start: in a queue, through an outbox, or as work that is left after the response. */
import { type Access, conflict, joined } from '../../access.js';
import { unique } from '../../judge/paths.js';
import type { Rules } from '../../judge/rules.js';
import { consultedBy, type Message, type Result } from '../../observation.js';
import type { Profile } from '../../profile.js';
import { isMultiplexed } from '../../stores/lookup.js';
import type { Trial } from '../../trial.js';
import { holdMsOf } from '../concurrent/pairs.js';
import { oneOfEachHandler } from '../known-problem.js';
import type { FollowUp, PlannedTrial, Planning } from '../planned-trial.js';
import { type Job, type JobObservation, type PlannedJob, withJobsWaiting } from './job-trial.js';
import {
  hasTwoInstances,
  heldOnTwoInstances,
  HOLDS_ON_TWO_MAX,
  jobHeld,
  mayMeet,
  type Pairing,
  requestHeld,
  withAssumption,
} from './pairings.js';
import { asProfile, hasEffect, isBookkeeping, jobOf, stepsOfWorkers, waitsFor, withResult, workerOf } from './work.js';

/** Of the job of one request. */
const PARTNERS_MAX = 6;

const ownSteps = ({ touches, result }: Profile, rules: Rules): readonly Message[] =>
  touches.filter((one) => one.isStep && one.atMs <= result.durationMs && !isBookkeeping(one, rules));

const withJob = (profile: Profile, steps: readonly Message[], rules: Rules): Profile =>
  asProfile(profile, [...ownSteps(profile, rules), ...steps]);

/** The sources that a request writes and polling reads, such as an outbox. The polling is the beginning of its job. */
function handedOver(profile: Profile, rules: Rules): readonly string[] {
  const { writes } = joined(ownSteps(profile, rules));
  return rules.polled?.filter((source) => writes.has(source)) ?? [];
}

function accessOfJob(profile: Profile, rules: Rules): Access {
  const polled = new Set(handedOver(profile, rules));
  return joined([...jobOf(profile, rules), { reads: polled, writes: polled }]);
}

/** The requests in turn, while their jobs wait. */
export function waitingTrial(profiles: readonly Profile[], rules: Rules, before: Trial['before'] = []): Job {
  const jobs = profiles.map((one) => jobOf(one, rules));
  const waits = waitsFor(jobs, profiles, unique(profiles.flatMap((one) => handedOver(one, rules))));
  const durations = jobs.map((steps) => (steps.at(-1)?.atMs ?? 0) - (steps[0]?.atMs ?? 0));
  const holdMs = holdMsOf(profiles) + Math.ceil(Math.max(...durations));
  return { kind: 'job', before, sent: profiles.map(({ name }) => ({ name })), instances: 1, waits, holdMs };
}

/**
 * Whether the job of the first request can wait while the second runs. A job that waits on a shared connection to Redis blocks all that follows it
 * there: in the app that is the second request, and in a worker the second job.
 */
function canWait([cause, other]: readonly Profile[], rules: Rules): boolean {
  const [first] = jobOf(cause as Profile, rules);
  if (first === undefined || !isMultiplexed(first)) return first !== undefined;
  return stepsOfWorkers(cause as Profile, rules).length > 0 && jobOf(other as Profile, rules).length === 0;
}

/**
 * Whether both requests may come before the job of the first. Suppose `order` queues a shipment, and `cancel` comes before it. A job that reads the
 * order's status, or then leaves out a write, has taken `cancel` into account, so its result is a correct one. A job that writes `shipped` without
 * looking must leave what it leaves in turn.
 */
export async function mayWait({ trial, profiles }: PlannedTrial, search: FollowUp): Promise<boolean> {
  const { rules } = search.comparer;
  const [cause, other] = profiles;
  if (cause === undefined || other === undefined || profiles.length > 2 || other.isQuery || !canWait(profiles, rules)) return false;
  const waiting = withJobsWaiting(waitingTrial(profiles, rules, trial.before));
  const { results = [], sent = [] }: Partial<JobObservation> = (await search.observe({ trial: waiting, profiles })) ?? {};
  const [, result] = results;
  if (result === undefined) return false;
  const steps = jobOf(cause, rules);
  const { writes } = joined(ownSteps(withResult(other, result), rules).filter(hasEffect));
  const isDone = ({ signature }: Message): boolean => sent.some((one) => one.signature === signature && one.changesNothing !== true);
  const readsRival = [...consultedBy(steps), ...handedOver(cause, rules)].some((source) => writes.has(source));
  return readsRival || !steps.filter(hasEffect).every(isDone);
}

const effectsOf = ({ messages, durationMs }: Result): readonly string[] =>
  messages.filter((one) => hasEffect(one) && one.atMs <= durationMs).map(({ signature }) => signature);

/** A request that has a job, and one that may meet that job. */
interface Meeting {
  readonly cause: Profile;
  readonly rival: Profile;
  readonly worker: string | undefined;
}

function pairingOf({ cause, rival, worker }: Meeting, request: Profile, rules: Rules): Pairing {
  const steps = jobOf(cause, rules);
  const trial = { ...waitingTrial([cause, rival], rules), worker };
  return { trial, job: withJob(cause, steps, rules), steps, access: accessOfJob(cause, rules), request };
}

async function onOneInstance(meeting: Meeting, search: Planning): Promise<readonly Job[]> {
  const { cause, rival: alone, worker } = meeting;
  const { rules } = search;
  const isWaiting = conflict(accessOfJob(cause, rules), joined(ownSteps(alone, rules))) && canWait([cause, alone], rules);
  // Suppose `order` queues a shipment. Sent alone, `cancel` finds no order and writes nothing.
  // So observe it again while that job waits, and plan from those writes.
  const early = isWaiting ? (await search.observe(withJobsWaiting(waitingTrial([cause, alone], rules))))?.results[1] : undefined;
  const rival = early === undefined ? alone : withResult(alone, early);
  const hasOtherWrites = effectsOf(rival.result).some((signature) => !effectsOf(alone.result).includes(signature));
  // The app's steps after a response belong to the request, so the pair of the two requests has held them already.
  if (worker === undefined && !hasOtherWrites) return [];

  const held = jobHeld(pairingOf(meeting, withJob(rival, jobOf(alone, rules), rules), rules));
  if (!isWaiting) return held;
  const withoutItsJob = pairingOf(meeting, asProfile(rival, ownSteps(rival, rules)), rules);
  return [...held, withoutItsJob.trial, ...requestHeld(withoutItsJob)];
}

/** Suppose two requests each queue a job that adds to one total. One worker runs those in turn, and two workers can lose an update. */
async function onTwoInstances(meeting: Meeting, search: Planning): Promise<readonly Job[]> {
  const { cause, rival, worker } = meeting;
  const { rules } = search;
  const ofRival = jobOf(rival, rules);
  if (!conflict(joined(jobOf(cause, rules)), joined(ofRival)) || !(await hasTwoInstances(search, worker))) return [];
  const pairing = pairingOf(meeting, asProfile(rival, ofRival), rules);
  const sent = [{ name: cause.name }, { name: rival.name, ...(worker === undefined && { isSecond: true as const }) }];
  return jobHeld({ ...pairing, trial: { ...pairing.trial, sent, instances: 2 } }).slice(0, HOLDS_ON_TWO_MAX);
}

async function trialsAgainst(meeting: Meeting, search: Planning): Promise<readonly PlannedJob[]> {
  const trials = [...(await onOneInstance(meeting, search)), ...(await onTwoInstances(meeting, search))];
  return trials.map((trial) => ({ trial, profiles: [meeting.cause, meeting.rival] }));
}

async function trialsOf(cause: Profile, search: Planning): Promise<readonly PlannedJob[]> {
  const { rules, survey } = search;
  const steps = jobOf(cause, rules);
  const worker = workerOf(steps[0] as Message, survey.workers);
  const job = { ...cause, ...accessOfJob(cause, rules) };
  const partners = search.profiles.filter((one) => mayMeet(job, withJob(one, jobOf(one, rules), rules)));
  const others = partners.slice(PARTNERS_MAX).map(({ name }) => name);
  if (others.length > 0) search.notTried(`the job of ${cause.name} against ${others.join(', ')}`);
  const paired = await Promise.all(partners.slice(0, PARTNERS_MAX).map((rival) => trialsAgainst({ cause, rival, worker }, search)));

  // BullMQ gives a job to one worker. A row in a polled table, or a published message, reaches both.
  const trial = { ...waitingTrial([cause], rules), worker };
  const reachesAll = trial.waits?.sources.length !== 0 || ownSteps(cause, rules).some(({ leavesNoState }) => leavesNoState);
  const onTwo = reachesAll && (await hasTwoInstances(search, worker)) ? heldOnTwoInstances(trial, steps) : [];
  return [...onTwo.map((one) => ({ trial: one, profiles: [cause] })), ...paired.flat()];
}

/** The work that a webhook causes has trials of its own kind. */
export async function planCaused(search: Planning): Promise<readonly PlannedJob[]> {
  const hasJob = (one: Profile): boolean => !one.causesWebhooks && !one.isQuery && jobOf(one, search.rules).some(hasEffect);
  const causes = oneOfEachHandler(search.profiles.filter(hasJob));
  return (await Promise.all(causes.map((cause) => trialsOf(cause, search)))).flat().map((one) => withAssumption(one, search));
}
