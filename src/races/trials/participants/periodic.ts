/** Finds the jobs that a date starts, in what a watch has seen. */
import { conflict, joined } from '../../access.js';
import { jobStateOf } from '../../facts.js';
import { Comparer } from '../../judge/comparer.js';
import { groupedBy } from '../../judge/paths.js';
import type { Rules } from '../../judge/rules.js';
import type { Message } from '../../observation.js';
import { isWriter, type Profile, touchesOf } from '../../profile.js';
import { isCall } from '../../sources.js';
import { isToStore } from '../../stores/lookup.js';
import { holdMsOf } from '../concurrent/pairs.js';
import type { Planning } from '../planned-trial.js';
import type { Job, Tick } from './job-trial.js';
import { HORIZON_DAYS, type Watched } from './watch.js';
import { asProfile, hasEffect, isBookkeeping, workerOf } from './work.js';

const STEPS_MAX = 40;
/** Each takes another watch. */
const PREPARING_REQUESTS_MAX = 2;
/** Polling such as `where expires_at < now()` may be waiting for a deadline. */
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

const firstOfEach = <T>(items: readonly T[], keyOf: (item: T) => string): readonly T[] =>
  [...groupedBy(items, keyOf).values()].flatMap((same) => same.slice(0, 1));

/** The steps of one run of a job. */
type Run = readonly Message[];

/** Returns the test for steps that have changed compared data. A heartbeat has not, and neither has a queue that removes its old jobs. */
function workIn({ previous = [], state }: Watched, rules: Rules): (message: Message) => boolean {
  const [before = [], after = []] = [previous, state].map((facts) => facts.filter((fact) => jobStateOf(fact) === undefined));
  const changed = new Comparer(rules).differing(before, after);
  return (message) =>
    hasEffect(message) && (message.protocol === 'call' ? changed.some(isCall) : changed.some((source) => message.writes.has(source)));
}

/** The time between the first two runs with this step. */
function periodOf(step: Message, runs: readonly Run[]): number | undefined {
  const [once, twice] = runs.flatMap((run) => run.find(({ signature }) => signature === step.signature)?.atMs ?? []);
  if (once === undefined || twice === undefined) return undefined;
  return Math.max(1, Math.round((twice - once) / PERIOD_UNIT_MS)) * PERIOD_UNIT_MS;
}

function tickOf(steps: Run, write: Message, runs: readonly Run[], begunMs: number): Tick {
  const [first = write] = steps;
  return {
    fromMs: Math.round(first.atMs - begunMs),
    toMs: Math.round((steps.at(-1) ?? first).atMs - begunMs),
    text: write.text,
    dateMs: Math.ceil(first.atMs),
    periodMs: periodOf(first, runs),
    first: first.signature,
  };
}

function jobsIn(watched: Watched, before: readonly string[], { rules, habits, survey }: Planning): Seen {
  const isWork = workIn(watched, rules);
  const isPolling = ({ signature }: Message): boolean => habits.background.includes(signature);
  const runs = watched.ticks.map((tick) => touchesOf(tick).filter((one) => !isBookkeeping(one, rules)));

  const jobOf = (run: Run): Periodic => {
    const write = run.find(isWork) as Message;
    const worker = workerOf(write, survey.workers);
    const work = joined(run.filter(isWork));
    // A poll of the settings may fall into the run by accident. A poll of the table that the job then writes is its first step.
    const isOwn = (step: Message): boolean => workerOf(step, survey.workers) === worker && (!isPolling(step) || conflict(step, work));
    const steps = run.filter(isOwn).slice(0, STEPS_MAX);
    const tick = tickOf(steps, write, runs, watched.begunMs);
    const holdMs = holdMsOf([]) + tick.toMs - tick.fromMs;
    return { steps, write, trial: { kind: 'job', before, sent: [], instances: 1, tick, worker, holdMs } };
  };
  const working = runs.filter((run) => run.some(isWork));
  const jobs = firstOfEach(working, (run) => run.find(isWork)?.signature ?? '').map(jobOf);

  const ofJobs = jobs.flatMap(({ steps }) => steps.map(({ signature }) => signature));
  const mayFindWork = (step: Message): boolean => isToStore(step) && (!isPolling(step) || COMPARES.test(step.text));
  return { jobs, idle: runs.flat().filter((step) => mayFindWork(step) && !ofJobs.includes(step.signature)) };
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

/** Suppose a job expires holds, and the setup makes none. It only reads `holds` then, so it is watched again after a request that writes that table. */
export async function periodicJobs(search: Planning): Promise<readonly Periodic[]> {
  const { jobs, idle } = await watchAfter([], search);
  const { reads } = joined(idle);
  const feeds = (one: Profile): boolean => isWriter(one) && one.changed.some((source) => reads.has(source));
  const preparing = search.profiles.filter(feeds).slice(0, PREPARING_REQUESTS_MAX);
  const later = await Promise.all(preparing.map(({ name }) => watchAfter([name], search)));
  const all = firstOfEach([...jobs, ...later.flatMap((seen) => seen.jobs)], ({ write }) => write.signature);
  if (all.length === 0 && idle.length > 0)
    search.notTried(`periodic jobs, which changed no data within ${HORIZON_DAYS} days; let 'setUp' create data that they work on`);
  return all;
}

/** What the findings of a job alone are attributed to. */
export function profileOfJob(steps: readonly Message[], like: Profile): Profile {
  return { ...asProfile(like, steps), name: 'job', route: 'job', operation: '', result: { ...like.result, name: 'job', messages: steps } };
}
