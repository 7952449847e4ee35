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
import { hasTwoInstances, heldOnTwoInstances, jobHeld, mayMeet, type Pairing, requestHeld, withAssumption } from './pairings.js';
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

/** Two jobs on one connection cannot go on one after the other, and neither can a job wait there without the request. */
function canWait([cause, other]: readonly Profile[], rules: Rules): boolean {
  const [first] = jobOf(cause as Profile, rules);
  if (first === undefined || !isMultiplexed(first)) return first !== undefined;
  return stepsOfWorkers(cause as Profile, rules).length > 0 && jobOf(other as Profile, rules).length === 0;
}

/**
 * Whether both requests may come before the job of the first. That is so if the job reads what the second has written, or then leaves out work,
 * as a payout does that was cancelled. A job that writes blindly must leave what it leaves in turn.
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
  return (
    [...consultedBy(steps), ...handedOver(cause, rules)].some((source) => writes.has(source)) || !steps.filter(hasEffect).every(isDone)
  );
}

const effectsOf = ({ messages, durationMs }: Result): readonly string[] =>
  messages.filter((one) => hasEffect(one) && one.atMs <= durationMs).map(({ signature }) => signature);

async function withPartner(cause: Profile, alone: Profile, worker: string | undefined, search: Planning): Promise<readonly PlannedJob[]> {
  const { rules } = search;
  const profiles = [cause, alone];
  const steps = jobOf(cause, rules);
  const trial = waitingTrial(profiles, rules);
  const meetsRequest = conflict(accessOfJob(cause, rules), joined(ownSteps(alone, rules)));
  const isWaiting = meetsRequest && canWait(profiles, rules);
  // A cancellation does nothing until there is something to cancel.
  const early = isWaiting ? (await search.observe(withJobsWaiting(trial)))?.results[1] : undefined;
  const other = early === undefined ? alone : withResult(alone, early);
  const takesOtherPath = effectsOf(other.result).some((signature) => !effectsOf(alone.result).includes(signature));

  const ofOther = jobOf(alone, rules);
  const pairing: Pairing = {
    trial: { ...trial, worker },
    job: withJob(cause, steps, rules),
    steps,
    access: accessOfJob(cause, rules),
    request: withJob(other, ofOther, rules),
  };
  // Pairs of requests hold the work that the app does after a response.
  const isNew = worker !== undefined || takesOtherPath;
  const onOne = isNew ? jobHeld(pairing) : [];
  const waiting =
    isNew && isWaiting ? [pairing.trial, ...requestHeld({ ...pairing, request: asProfile(other, ownSteps(other, rules)) })] : [];

  const jobsMeet = conflict(joined(steps), joined(ofOther)) && (await hasTwoInstances(search, worker));
  const sent = [{ name: cause.name }, { name: alone.name, ...(worker === undefined && { isSecond: true as const }) }];
  const twoJobs = { ...pairing, trial: { ...pairing.trial, sent, instances: 2 as const }, request: asProfile(alone, ofOther) };
  const onTwo = jobsMeet ? jobHeld(twoJobs).slice(0, 2) : [];
  return [...onOne, ...waiting, ...onTwo].map((one) => ({ trial: one, profiles }));
}

async function trialsOf(cause: Profile, search: Planning): Promise<readonly PlannedJob[]> {
  const { rules, survey } = search;
  const steps = jobOf(cause, rules);
  const worker = workerOf(steps[0] as Message, survey.workers);
  const job = { ...cause, ...accessOfJob(cause, rules) };
  const partners = search.profiles.filter((one) => mayMeet(job, withJob(one, jobOf(one, rules), rules)));
  const others = partners.slice(PARTNERS_MAX).map(({ name }) => name);
  if (others.length > 0) search.notTried(`the job of ${cause.name} against ${others.join(', ')}`);
  const paired = await Promise.all(partners.slice(0, PARTNERS_MAX).map((one) => withPartner(cause, one, worker, search)));

  // A queue library gives a job to one worker. Polling and published messages reach all of them.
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
