/** Plans the trials of the jobs that a date starts. */
import { conflict, joined } from '../../access.js';
import { jobStateOf } from '../../facts.js';
import { Comparer } from '../../judge/comparer.js';
import { groupedBy } from '../../judge/paths.js';
import { isAccepted } from '../../judge/statuses.js';
import { consultedBy, type Message } from '../../observation.js';
import { isWriter, type Profile, touchesOf } from '../../profile.js';
import { isCall } from '../../sources.js';
import { isMultiplexed, isToStore } from '../../stores/lookup.js';
import { holdMsOf } from '../concurrent/pairs.js';
import { type Planning, quoted } from '../planned-trial.js';
import { isDueOnce, type Job, type PlannedJob, type Tick, withJobsWaiting } from './job-trial.js';
import { hasTwoInstances, heldOnTwoInstances, jobHeld, mayMeet, type Pairing, requestHeld, withAssumption } from './pairings.js';
import { HORIZON_DAYS, type Watched } from './watch.js';
import { asProfile, hasEffect, isBookkeeping, waitsFor, withResult, workerOf } from './work.js';

const STEPS_MAX = 40;
const KILLS_MAX = 3;
/** Each takes another watch. */
const PREPARING_REQUESTS_MAX = 2;
/** Polling that compares a value may be waiting for a deadline. */
const COMPARES = /<|\$lte?\b|byscore/;
const PERIOD_UNIT_MS = 1_000;

export interface Periodic {
  /** Without a request. */
  readonly trial: Job & { readonly tick: Tick };
  readonly steps: readonly Message[];
  readonly write: Message;
}

interface Seen {
  readonly jobs: readonly Periodic[];
  /** The reads of the runs that have found no work. */
  readonly idle: readonly Message[];
}

function jobsIn(watched: Watched, before: readonly string[], { rules, habits, survey }: Planning): Seen {
  // A heartbeat changes nothing that is compared, and a queue may remove its old jobs.
  const [previous = [], state = []] = [watched.previous, watched.state].map((facts) =>
    facts?.filter((fact) => jobStateOf(fact) === undefined),
  );
  const changed = new Comparer(rules).differing(previous, state);
  const isWork = (message: Message): boolean =>
    hasEffect(message) && (message.protocol === 'call' ? changed.some(isCall) : changed.some((source) => message.writes.has(source)));
  const isPolling = ({ signature }: Message): boolean => habits.background.includes(signature);
  const ticks = watched.ticks.map((tick) => touchesOf(tick).filter((one) => !isBookkeeping(one, rules)));

  const jobOf = (tick: readonly Message[]): Periodic => {
    const write = tick.find(isWork) as Message;
    const worker = workerOf(write, survey.workers);
    const work = joined(tick.filter(isWork));
    const steps = tick
      .filter((one) => workerOf(one, survey.workers) === worker && (!isPolling(one) || conflict(one, work)))
      .slice(0, STEPS_MAX);
    const [first = write] = steps;
    const [once, twice] = ticks.flatMap((one) => one.find(({ signature }) => signature === first.signature)?.atMs ?? []);
    const periodMs =
      once === undefined || twice === undefined ? undefined : Math.max(1, Math.round((twice - once) / PERIOD_UNIT_MS)) * PERIOD_UNIT_MS;
    const fromMs = Math.round(first.atMs - watched.begunMs);
    const toMs = Math.round((steps.at(-1) ?? first).atMs - watched.begunMs);
    const when = { fromMs, toMs, text: write.text, dateMs: Math.ceil(first.atMs), periodMs, first: first.signature };
    return {
      steps,
      write,
      trial: { kind: 'job', before, sent: [], instances: 1, tick: when, worker, holdMs: holdMsOf([]) + toMs - fromMs },
    };
  };
  const byWrite = groupedBy(
    ticks.filter((tick) => tick.some(isWork)),
    (tick) => tick.find(isWork)?.signature ?? '',
  );
  const jobs = [...byWrite.values()].map(([tick = []]) => jobOf(tick));
  const isIdle = (one: Message): boolean =>
    isToStore(one) &&
    (!isPolling(one) || COMPARES.test(one.text)) &&
    !jobs.some(({ steps }) => steps.some(({ signature }) => signature === one.signature));
  return { jobs, idle: ticks.flat().filter(isIdle) };
}

async function watchAfter(before: readonly string[], search: Planning): Promise<Seen> {
  const trial: Job = { kind: 'job', before, sent: [], instances: 1, isBaseline: true };
  const watched = (await search.observe(trial)) as Watched | undefined;
  if (watched === undefined) {
    search.notTried(`periodic jobs, because the service fails when ${HORIZON_DAYS} days pass without requests`);
    return { jobs: [], idle: [] };
  }
  if (watched.hasSkippedHours)
    search.notTried('jobs that poll the clock for a certain hour, because the service polls too often to watch each');
  return jobsIn(watched, before, search);
}

/** A job that finds nothing after the setup may find what a request has left. */
export async function periodicJobs(search: Planning): Promise<readonly Periodic[]> {
  const { jobs, idle } = await watchAfter([], search);
  const { reads } = joined(idle);
  const feeds = (one: Profile): boolean => isWriter(one) && one.changed.some((source) => reads.has(source));
  const preparing = search.profiles.filter(feeds).slice(0, PREPARING_REQUESTS_MAX);
  const later = await Promise.all(preparing.map(({ name }) => watchAfter([name], search)));
  const all = [...groupedBy([...jobs, ...later.flatMap((seen) => seen.jobs)], ({ write }) => write.signature).values()].flatMap((same) =>
    same.slice(0, 1),
  );
  if (all.length === 0 && idle.length > 0)
    search.notTried(`periodic jobs, which changed no data within ${HORIZON_DAYS} days; let 'setUp' create data that they work on`);
  return all;
}

async function withRequest({ trial: alone, steps, write }: Periodic, profile: Profile, search: Planning): Promise<readonly PlannedJob[]> {
  const sharesConnection = alone.worker === undefined && isMultiplexed(steps[0] ?? write);
  const waits = sharesConnection ? undefined : waitsFor([steps], [profile]);
  const trial: Job = {
    ...alone,
    sent: [{ name: profile.name }],
    waits,
    holdMs: (alone.holdMs ?? 0) + Math.ceil(profile.result.durationMs),
  };
  const [result] = (await search.observe(withJobsWaiting(trial)))?.results ?? [];
  if (result === undefined || !isAccepted(result)) {
    search.notTried(`${profile.name} against the job that sends ${quoted(write.text)}, because it fails at the date of that job`);
    return [];
  }
  const isOwn = ({ signature, atMs }: Message): boolean => atMs <= result.durationMs || !steps.some((one) => one.signature === signature);
  const request = withResult(profile, { ...result, messages: result.messages.filter(isOwn) });
  const pairing: Pairing = { trial, job: asProfile(profile, steps), steps, access: joined(steps), request };
  return isWriter(request) ? [...jobHeld(pairing), ...requestHeld(pairing)].map((one) => ({ trial: one, profiles: [profile] })) : [];
}

/** Before its first effect, a job has not run. Of the steps between two effects, a kill before the last one stands for all. */
function kills(trial: Job, steps: readonly Message[]): readonly Job[] {
  const effects = steps.filter(({ commits, changesNothing }) => commits && changesNothing !== true);
  const isFirstOfSignature = (step: Message): boolean => steps.find(({ signature }) => signature === step.signature) === step;
  const points = effects.slice(1).filter(isFirstOfSignature).slice(0, KILLS_MAX);
  return points.map(({ signature }) => ({ ...trial, holdsJobAt: signature, isKilled: true }));
}

/** What the findings of a job alone are attributed to. */
export function profileOfJob(steps: readonly Message[], like: Profile): Profile {
  return { ...asProfile(like, steps), name: 'job', route: 'job', operation: '', result: { ...like.result, name: 'job', messages: steps } };
}

async function byItself({ trial: alone, steps }: Periodic, search: Planning): Promise<readonly PlannedJob[]> {
  const consulted = consultedBy([...steps, ...search.profiles.flatMap(({ result }) => result.messages)]);
  const added = joined(steps.filter(({ verb }) => verb === 'insert')).writes;
  const trial: Job = { ...alone, unread: [...added].filter((source) => !consulted.has(source)) };

  // A frequent job that uses no store, such as a ping, is meant to run on each instance.
  const isShared = (isDueOnce(alone.tick) || steps.some(isToStore)) && (await hasTwoInstances(search, trial.worker));
  const inTurn: Job = { ...trial, instances: 2, waits: waitsFor([steps], []) };
  const onTwo = isShared ? [inTurn, ...heldOnTwoInstances(inTurn, steps)] : [];
  const profiles = [profileOfJob(steps, search.profiles[0] as Profile)];
  return [...onTwo, ...kills(trial, steps)].map((one) => ({ trial: one, profiles }));
}

export async function planPeriodic(search: Planning): Promise<readonly PlannedJob[]> {
  const { profiles } = search;
  if (!profiles.some(({ touches }) => touches.some(isToStore))) return [];
  const trialsOf = async (job: Periodic): Promise<readonly PlannedJob[]> => {
    const meeting = profiles.filter((one) => mayMeet(asProfile(one, job.steps), one));
    return (await Promise.all([...meeting.map((one) => withRequest(job, one, search)), byItself(job, search)])).flat();
  };
  return (await Promise.all((await periodicJobs(search)).map(trialsOf))).flat().map((one) => withAssumption(one, search));
}
