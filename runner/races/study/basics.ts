/** The first part of a study: what the service does in the background, and what each request does once. It takes two runs for each request. */
import type { Caveat } from '../../../src/core/run.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { otherStatus } from '../../../src/races/cold-reasons.js';
import { type Fact, factsIn } from '../../../src/races/facts.js';
import type { Habits } from '../../../src/races/habits.js';
import { changesBetween, isAppended } from '../../../src/races/judge/changes.js';
import { Comparer } from '../../../src/races/judge/comparer.js';
import { groupedBy, unique } from '../../../src/races/judge/paths.js';
import { isSuccess, statusOf } from '../../../src/races/judge/statuses.js';
import { consultedBy, type RequestFacts, type Survey } from '../../../src/races/observation.js';
import { isCall } from '../../../src/races/sources.js';
import { STORE_KINDS } from '../../../src/races/stores/index.js';
import { transientOf } from '../../../src/races/tolerances/temporary.js';
import { serialOf } from '../../../src/races/trial.js';
import { OPTIONAL_KINDS } from '../../../src/races/trials/lookup.js';
import { reasonOf } from '../running/app-memory.js';
import type { Lane } from '../running/lane.js';
import { countersOf } from './counters.js';
import { leftOut } from './failing.js';
import { awaitLateWork, warmedUp } from './late-work.js';
import { rolesOfFiles } from './log-files.js';
import { backgroundOf } from './polling.js';
import { type Alone, FIRST_HABITS, hasEarlier, type Idle, isDoneAtResponse, Studying } from './studying.js';

const READS_MAX = 30;
const EARLY_REQUESTS_MAX = 6;

/** Requests that begin on the same data. */
export interface Group extends Pick<Habits, 'data' | 'after'> {
  readonly requests: readonly RequestFacts[];
}

/** What all groups have in common. */
export interface Surveyed extends Pick<Basics, 'idle' | 'habits' | 'isPartial' | 'isGlance'> {
  readonly groups: readonly Group[];
}

/** Of one group. */
export interface Basics {
  readonly idle: Idle;
  readonly habits: Habits;
  /** Knows nothing yet about generated values. */
  readonly plain: Comparer;
  /** Those that succeed alone, and the GETs that may succeed later. */
  readonly requests: readonly Alone[];
  /** Requests that are not studied with these, but use the same stores. */
  readonly elsewhere: readonly Alone[];
  /** The names of those that cannot be used. */
  readonly failing: readonly string[];
  /** Those that may do more after earlier requests of their HAR file. */
  readonly further: readonly Group[];
  /** Whether `--only` has left some out. */
  readonly isPartial: boolean;
  /** For a glance, which neither watches for late work nor compares with a new process. It can only raise suspicions. */
  readonly isGlance?: boolean | undefined;
  readonly notTried: readonly string[];
  readonly caveats: readonly Caveat[];
}

/** Throws UsageError. */
function checkNames(owner: string, what: string, given: readonly string[], known: readonly string[]): void {
  const unknown = given.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new UsageError(`${owner}: there is no ${what} '${unknown}'; choose from ${known.join(', ')}`);
}

function groupsOf({ requests, options }: Survey, only: readonly string[]): readonly Group[] {
  const names = requests.map(({ name }) => name);
  checkNames('--only', 'request', only, names);
  checkNames("'events'", 'request', options.events.flat(), names);
  checkNames("'retried'", 'request', options.retried, names);
  checkNames("'looseResponses'", 'request', options.looseResponses ?? [], names);
  checkNames("'skip'", 'kind of trial', options.skip, OPTIONAL_KINDS);
  const divided = options.events.find((events) => new Set(events.map((name) => requests[names.indexOf(name)]?.data)).size > 1);
  if (divided !== undefined) throw new UsageError(`'events': ${divided.join(', ')} have different 'data'; give them the same files`);

  const isNamed = ({ name }: RequestFacts): boolean => only.length === 0 || only.includes(name);
  const wanted = requests.filter((request) => isNamed(request) || request.method === 'GET');
  const groups = [...groupedBy(wanted, ({ data }) => JSON.stringify([data])).values()].filter((some) => some.some(isNamed));
  return groups.length === 0 ? [{ requests: [] }] : groups.map((some) => ({ requests: some, data: some[0]?.data }));
}

function afterEarlier(requests: readonly RequestFacts[], { data }: Group): readonly Group[] {
  return [...groupedBy(requests, ({ earlier = [] }) => JSON.stringify(earlier[0])).values()].map((some) => ({
    requests: some.map((request) => ({ ...request, earlier: request.earlier?.slice(1) })),
    data,
    after: some[0]?.earlier?.[0],
  }));
}

const mayBeRead = ({ request, result }: Alone): boolean => request.method === 'GET' && (isSuccess(result) || result.status === 404);
const works = (one: Alone): boolean => isSuccess(one.result) || mayBeRead(one);

/** Only a new process shows whether a request really fails. */
async function firstAlone(studying: Studying, request: RequestFacts): Promise<Alone> {
  const warm = await studying.alone(request);
  if (works(warm)) return warm;
  const cold = await studying.alone(request, { isCold: true });
  const difference = otherStatus(statusOf(warm.result), statusOf(cold.result));
  if (works(cold)) studying.lane.memory.distrust(request.name, reasonOf(difference, warm.observation ?? {}, [cold.observation ?? {}]));
  return cold;
}

/** Whether a GET can show the state: it may fill a cache, count itself or add an entry, but it calls nobody and uses nothing up. */
async function onlyReads(studying: Studying, one: Alone, base: readonly Fact[], plain: Comparer): Promise<boolean> {
  if (!mayBeRead(one)) return false;
  const first = changesBetween(base, one.state, plain);
  if (first.length === 0) return true;
  const { name } = one.request;
  const again = plain.differing(one.state, (await studying.serial([name, name])).state);
  const consulted = consultedBy(one.result.messages);
  return first.every((change) => {
    const { source } = change;
    const isSingleItem = factsIn([...base, ...one.state], source).some(([, , traits]) => traits?.name !== undefined);
    if (isSingleItem) return !isCall(source) && (isAppended(change) || again.includes(source));
    return isAppended(change) && again.includes(source) && !consulted.has(source);
  });
}

/** Throws UsageError if the service does not start. @param only names of requests; all if empty */
export async function surveyOf(lane: Lane, only: readonly string[]): Promise<Surveyed> {
  const studying = new Studying(lane, FIRST_HABITS);
  const idle = await warmedUp(studying);
  const { survey } = idle;
  studying.learn({ ...backgroundOf(survey, idle.steps), isBeforeSurvey: false, hasSetup: survey.options.hasSetup });
  const { polls } = idle.comparer.rules;
  if (polls !== undefined) studying.learn({ polls });
  return { idle, habits: studying.habits, groups: groupsOf(survey, only), isPartial: only.length > 0 };
}

/** Throws UsageError if one of the user's own requests fails alone, or its data cannot be loaded. */
export async function basicsOf(lane: Lane, { idle, habits, isPartial, isGlance }: Surveyed, group: Group): Promise<Basics> {
  const { requests: wanted, data, after } = group;
  const studying = new Studying(lane, { ...habits, ...(data !== undefined && { data }), ...(after !== undefined && { after }) });
  const { survey } = idle;
  // The runs below would each fail after a start of their own.
  if (data !== undefined && isGlance !== true) await studying.serial([]);
  const occasional = await studying.learnShared(wanted, idle);

  const caveats = isGlance === true ? [] : await awaitLateWork(studying, wanted, idle, occasional);
  const { state: base } = await studying.serial([]);
  const all = await Promise.all(wanted.map((request) => firstAlone(studying, request)));
  const doesNothing = ({ request, result, state }: Alone): boolean =>
    !isSuccess(result) || (!request.isQuery && idle.comparer.differing(base, state).length === 0);
  const postponed = all.filter((one) => hasEarlier(one) && doesNothing(one)).map(({ request }) => request);
  const failing = all.filter((one) => !works(one) && !hasEarlier(one));
  const notTried = [...survey.unusable, ...leftOut(failing, survey)];
  const requests = all.filter(works);

  const areReads = await Promise.all(requests.map((one) => onlyReads(studying, one, base, idle.comparer)));
  const reads = requests.filter((_one, at) => areReads[at]).map(({ request }) => request.name);
  if (reads.length > READS_MAX)
    notTried.push(`as state, the responses to ${reads.length - READS_MAX} GET requests after the first ${READS_MAX}`);
  const messages = requests.flatMap(({ result }) => result.messages);
  const missing = unique(STORE_KINDS.flatMap((kind) => kind.missingIn?.(messages, survey.collections) ?? []));
  studying.learn({
    allowsPrompt: studying.habits.allowsPrompt && requests.every(({ result, steps }) => isDoneAtResponse(result, steps)),
    reads: reads.slice(0, READS_MAX),
    counters: await countersOf(studying, requests, base, idle.comparer),
    transient: transientOf(requests, base),
    ...(missing.length > 0 && { missing }),
  });

  // The second part wants these from a run with the whole setup. A few cost less now than another such start later.
  const early =
    isGlance !== true && survey.options.hasSetup && requests.length <= EARLY_REQUESTS_MAX
      ? requests.filter(({ request }) => !request.isQuery)
      : [];
  await Promise.all(early.flatMap(({ request: { name } }) => [studying.run(serialOf([name])), studying.run(serialOf([name, name]))]));

  const plain = new Comparer({ ...idle.comparer.rules, ...(await rolesOfFiles(studying, requests, idle.comparer)) });
  return {
    idle,
    habits: studying.habits,
    plain,
    requests,
    elsewhere: [],
    failing: failing.map(({ request }) => request.name),
    further: afterEarlier(postponed, group),
    isPartial,
    isGlance,
    notTried,
    caveats,
  };
}
