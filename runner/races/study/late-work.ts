/** Work that is left to a timer or a slow worker, such as a write-behind buffer. Trials must wait for it, or they see it only by accident. */
import type { Caveat } from '../../../src/core/run.js';
import { leavesWork } from '../../../src/races/cold-reasons.js';
import { jobStateOf } from '../../../src/races/facts.js';
import type { Habits } from '../../../src/races/habits.js';
import type { Comparer } from '../../../src/races/judge/comparer.js';
import { unique } from '../../../src/races/judge/paths.js';
import { isSuccess } from '../../../src/races/judge/statuses.js';
import {
  type AppStep,
  type Message,
  type Observation,
  type RequestFacts,
  type Result,
  sentAfterResponse,
  type Survey,
} from '../../../src/races/observation.js';
import { LEAD_MS } from '../../../src/races/service/settling.js';
import { repetitionsOf, type Serial, serialOf } from '../../../src/races/trial.js';
import { isReadMethod } from '../../../src/wire/http.js';
import { EVERY_REQUEST } from '../running/app-memory.js';
import { rareJobsOf, sentOnce } from './polling.js';
import { type Idle, isDoneAtResponse, Studying, writesFileAfterResponse } from './studying.js';

/** Covers a delay of 10 s, like the wait for the slowest polling. */
const LONG_SETTLE_MS = 12_500;
/** Covers a delay of a minute. */
const WATCH_MS = 65_000;
/** A longer timer of a request is not awaited in each trial, since a run may take only two hours. */
const TIMER_MS_MAX = 300_000;
/** Half of a survey. */
const WARM_UP_MS_MAX = 32_000;
/** A periodic flush may follow a request at once. Other seeds send the request at other moments of the period. */
const PHASE_SAMPLES = 8;
/** More queries than this are first watched in one run. */
const SEPARATE_QUERIES_MAX = 3;

interface LateWork {
  readonly name: string;
  readonly sources: readonly string[];
  /** A wait that covers it. */
  readonly settleMs: number;
}

/** Of the caveat for a request whose work comes too late. */
export const lateWorkId = (name: string): string => `races/late-work/${name}`;

const watching = (names: readonly string[]): Serial => ({ ...serialOf(names), readsAtMs: [LONG_SETTLE_MS, WATCH_MS] });

/** For each later reading, the work since the one before. */
function changesOf(observation: Pick<Observation, 'state' | 'later'> | undefined, comparer: Comparer): readonly (readonly string[])[] {
  const { state = [], later = [] } = observation ?? {};
  return later.map((after, at) => comparer.workBetween(later[at - 1] ?? state, after));
}

/** The sources that change in the first half of the survey, and not in the second. */
function changedOnce({ survey, comparer }: Idle): readonly string[] {
  const [state = [], ...later] = survey.states;
  const [first = [], second = []] = changesOf({ state, later }, comparer);
  return first.filter((source) => !second.includes(source));
}

const isAtRest = (idle: Idle): boolean => changedOnce(idle).length === 0;

/** Whether a request succeeds without the warm-up, and fails after it. Only new processes can show that. */
async function comesTooLate(waiting: Studying, prompt: Studying, { name }: RequestFacts): Promise<boolean> {
  const succeeds = async (studying: Studying, isCold: boolean): Promise<boolean> =>
    (await studying.run(serialOf([name]), { isCold })).observation?.results.every(isSuccess) === true;
  return !(await succeeds(waiting, false)) && !(await succeeds(waiting, true)) && (await succeeds(prompt, true));
}

/**
 * In the order in which they are tried. Jobs often begin after a random delay, so if one writes late, others may do so with another seed. But data
 * of the setup must not expire during the wait.
 */
function warmUpsFor({ messages, states: [first = []] }: Survey): readonly number[] {
  const isLate = (ms: number): boolean => ms > LONG_SETTLE_MS && ms <= WARM_UP_MS_MAX;
  const writesLate = sentOnce(messages).some(({ isWrite, atMs }) => isWrite && isLate(atMs));
  const wouldExpire = first.some(([, , traits]) => (traits?.ttlMs ?? Number.POSITIVE_INFINITY) <= WARM_UP_MS_MAX + LONG_SETTLE_MS);
  return writesLate && !wouldExpire ? [WARM_UP_MS_MAX, LONG_SETTLE_MS] : [LONG_SETTLE_MS, WARM_UP_MS_MAX];
}

/** Surveys the service once the delayed work of its start and setup has ended, unless a request has to come before that. */
export async function warmedUp(studying: Studying): Promise<Idle> {
  const first = await studying.idle();
  if (isAtRest(first)) return first;
  for (const warmUpMs of warmUpsFor(first.survey)) {
    const waiting = new Studying(studying.lane, { ...studying.habits, warmUpMs });
    const idle = await waiting.idle();
    if (!isAtRest(idle)) continue;
    const areLate = await Promise.all(first.survey.requests.map((request) => comesTooLate(waiting, studying, request)));
    if (areLate.includes(true)) continue;
    studying.learn({ warmUpMs });
    return { ...idle, unprompted: [...first.unprompted, ...idle.unprompted] };
  }
  // It would fall into one of the warm trials.
  studying.lane.memory.makeCold(EVERY_REQUEST, leavesWork('the start or the setup', changedOnce(first)));
  return first;
}

/** Queries leave the data to each other, so one run can show that none of them has late work. */
async function quietQueries(
  studying: Studying,
  requests: readonly RequestFacts[],
  unprompted: readonly string[],
  comparer: Comparer,
): Promise<readonly RequestFacts[]> {
  const queries = requests.filter(({ isQuery }) => isQuery);
  if (queries.length <= SEPARATE_QUERIES_MAX) return [];
  const { observation, steps } = await studying.run({ ...watching(queries.map(({ name }) => name)), isPrompt: true });
  const isQuiet = (result: Result): boolean => isDoneAtResponse(result, steps) && !result.messages.some(({ commits }) => commits);
  const changed = changesOf(observation, comparer).flat();
  return observation?.results.every(isQuiet) === true && changed.every((source) => unprompted.includes(source)) ? queries : [];
}

/** What the request writes after its response. A file has no message. */
function trailingWritesOf(result: Result | undefined, steps: readonly AppStep[]): { signatures: readonly string[]; hasFiles: boolean } {
  const trailing = result === undefined ? [] : sentAfterResponse(result);
  const writes = trailing.filter(({ isStep, isWrite, commits }) => isStep && (isWrite || commits));
  return { signatures: unique(writes.map(({ signature }) => signature)), hasFiles: writesFileAfterResponse(steps) };
}

/** The work of a timer that the request sets, and that outlasts a watch. Most such timers are timeouts, and do nothing. */
async function workOfLongTimer(studying: Studying, name: string, comparer: Comparer): Promise<readonly LateWork[]> {
  const { timersMs = [] } = (await studying.run(watching([name]))).observation ?? {};
  const longestMs = Math.max(0, ...timersMs.filter((ms) => ms <= TIMER_MS_MAX));
  if (longestMs < WATCH_MS) return [];
  const settleMs = Math.ceil(longestMs) + LEAD_MS;
  const workAfter = async (names: readonly string[]): Promise<readonly string[]> =>
    changesOf((await studying.run({ ...serialOf(names), readsAtMs: [settleMs] }, { isCold: true })).observation, comparer).flat();
  const changed = await workAfter([name]);
  const unprompted = changed.length === 0 ? [] : await workAfter([]);
  const sources = changed.filter((source) => !unprompted.includes(source));
  return sources.length === 0 ? [] : [{ name, sources, settleMs }];
}

/** Whether the work still comes after a restart. A job then finds it in a store, and a wait for that would use up the data of the trials of jobs. */
async function isStored(studying: Studying, { name, sources, settleMs }: LateWork, comparer: Comparer): Promise<boolean> {
  const { observation } = await studying.run({ ...serialOf([name]), restartAfter: 1, readsAtMs: [settleMs] });
  const { observation: usual } = await studying.run(serialOf([name]), { isCold: true });
  return comparer.workBetween(usual?.state ?? [], observation?.later?.[0] ?? []).some((source) => sources.includes(source));
}

async function lateWorkOf(studying: Studying, requests: readonly RequestFacts[], idle: Idle): Promise<readonly LateWork[]> {
  const { comparer } = idle;
  // Only a service that does something by itself has got requests so far.
  const hasSentRequests = idle.unprompted.length > 0 || studying.habits.background.length > 0 || studying.habits.warmUpMs !== undefined;
  // Their late work would seem to come by itself, so a first watch lets it pass.
  const changedIn = async (nth: number): Promise<readonly string[]> =>
    changesOf((await studying.run(watching([]), { nth })).observation, comparer).flat();
  const unprompted = hasSentRequests && (await changedIn(2)).length === 0 ? [] : await changedIn(0);
  const watch = async (name: string, isCold: boolean): Promise<readonly LateWork[]> => {
    let trial = watching([name]);
    for (let nth = 0; nth < PHASE_SAMPLES; nth++) {
      const { observation, steps } = await studying.run(trial, { nth, isCold });
      const found = changesOf(observation, comparer).flatMap((changed, at) => {
        const sources = changed.filter((source) => !unprompted.includes(source));
        return sources.length === 0 ? [] : [{ name, sources, settleMs: at === 0 ? LONG_SETTLE_MS : WATCH_MS }];
      });
      const { signatures, hasFiles } = trailingWritesOf(observation?.results[0], steps);
      if (found.length > 0 || (signatures.length === 0 && !hasFiles)) return found;
      if (nth === 0 && !hasFiles) trial = { ...trial, endsWith: signatures };
    }
    return [];
  };
  // A job that runs every few minutes falls into the watch of some request. So a new process must show the same work.
  const ofRequest = async ({ name }: RequestFacts): Promise<readonly LateWork[]> => {
    const suspected = (await watch(name, false)).flatMap(({ sources }) => sources);
    if (suspected.length === 0) return workOfLongTimer(studying, name, comparer);
    const found = await watch(name, true);
    return found.some(({ sources }) => sources.some((source) => suspected.includes(source))) ? found : [];
  };
  const quiet = await quietQueries(studying, requests, unprompted, comparer);
  return (await Promise.all(requests.filter((one) => !quiet.includes(one)).map(ofRequest))).flat();
}

/** What a long wait can hide: the changes of a request that expire, and a limit that resets. */
interface Visible {
  readonly changed: readonly string[];
  readonly limit: number;
}

async function visibleOf(studying: Studying, { name, method }: RequestFacts, comparer: Comparer): Promise<Visible> {
  if (isReadMethod(method)) return { changed: [], limit: 0 };
  const trials = [serialOf([]), serialOf([name]), repetitionsOf(name, studying.habits)];
  const [base, once, repeated] = await Promise.all(trials.map(async (trial) => (await studying.run(trial)).observation));
  // A job that is removed after its work hides nothing.
  const [before = [], after = []] = [base, once].map((one) => one?.state.filter((fact) => jobStateOf(fact) === undefined));
  return { changed: comparer.differing(before, after), limit: repeated?.results.length ?? Number.POSITIVE_INFINITY };
}

/** Keeps the long wait in the habits, unless it hides something. */
async function tryLongWait(studying: Studying, requests: readonly RequestFacts[], settleMs: number, comparer: Comparer): Promise<void> {
  const visible = (): Promise<Visible[]> => Promise.all(requests.map((one) => visibleOf(studying, one, comparer)));
  const usual: Habits = studying.habits;
  const before = await visible();
  studying.habits = { ...usual, settleMs, allowsPrompt: false };
  const hides = (await visible()).some(
    ({ changed, limit }, at) =>
      limit > (before[at]?.limit ?? 0) || before[at]?.changed.some((source) => !changed.includes(source)) === true,
  );
  if (hides) studying.habits = usual;
}

/**
 * Lets trials wait for late work where that is safe, and returns a caveat for the rest.
 * @param occasional messages that seem to be those of rare jobs
 */
export async function awaitLateWork(
  studying: Studying,
  requests: readonly RequestFacts[],
  idle: Idle,
  occasional: readonly Message[],
): Promise<readonly Caveat[]> {
  const { comparer, survey } = idle;
  const all = await lateWorkOf(studying, requests, idle);
  // Otherwise they may be the late work of a request that the setup has sent too.
  if (all.length === 0 && occasional.length > 0) studying.learn(rareJobsOf(occasional));
  // It would fall into a later trial.
  for (const { name, sources } of all) studying.lane.memory.makeCold(name, leavesWork('the response', sources));
  const missed = (): readonly LateWork[] => all.filter(({ settleMs }) => settleMs > studying.habits.settleMs);
  const tried = new Set<number>();
  for (const work of survey.options.settleMs === undefined ? all.toSorted((a, b) => a.settleMs - b.settleMs) : []) {
    if (!missed().includes(work) || tried.has(work.settleMs)) continue;
    if (work.settleMs > LONG_SETTLE_MS && (await isStored(studying, work, comparer))) continue;
    tried.add(work.settleMs);
    await tryLongWait(studying, requests, work.settleMs, comparer);
  }
  return missed().map(({ name, sources, settleMs }) => ({
    id: lateWorkId(name),
    text: `${name} changes ${sources.join(', ')} later than trials wait, so that work is checked only if a state looks wrong before it. To check it, run again with 'settleMs: ${settleMs}' in the description.`,
  }));
}
