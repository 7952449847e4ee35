/** Learns a service from serial runs: what it does in the background, what it generates, and what each request reads and writes. */
import type { Caveat } from '../../../src/core/run.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { expiresSoon, type Fact } from '../../../src/races/facts.js';
import type { Habits } from '../../../src/races/habits.js';
import { Comparer } from '../../../src/races/judge/comparer.js';
import type { Rules } from '../../../src/races/judge/rules.js';
import { isAccepted, isRejected, isSuccess } from '../../../src/races/judge/statuses.js';
import { withLearned } from '../../../src/races/judge/volatile.js';
import type { Observation, RequestFacts, Result, Survey } from '../../../src/races/observation.js';
import { type Profile, profileOf } from '../../../src/races/profile.js';
import { fileSource, kindOf, readSource } from '../../../src/races/sources.js';
import { storeKindOf } from '../../../src/races/stores/lookup.js';
import { postgresKind } from '../../../src/races/stores/postgres/postgres.js';
import { keySource } from '../../../src/races/stores/redis/keys.js';
import { redisKind } from '../../../src/races/stores/redis/redis.js';
import { serialOf } from '../../../src/races/trial.js';
import { isReadMethod } from '../../../src/wire/http.js';
import { countersOf } from './counters.js';
import { cachesIn, isServedFromMemory, namesJournal, rateLimitsIn, slotsIn } from './key-roles.js';
import { awaitLateWork, lateWorkId, warmedUp } from './late-work.js';
import { backgroundOf } from './polling.js';
import type { Runs } from './runs.js';
import { type Alone, isDoneAtResponse, Studying, withOutput } from './studying.js';

/** Seeds of each request twice in turn, from which generated values are learned at first. */
const FIRST_SAMPLES = 3;
const READS_MAX = 30;
const BODY_LENGTH_MAX = 300;

export interface Study {
  readonly habits: Habits;
  readonly rules: Rules;
  /** Of the requests that can be used. */
  readonly profiles: readonly Profile[];
  readonly instances: 1 | 2;
  readonly notTried: readonly string[];
  readonly caveats: readonly Caveat[];
}

function responseText({ request, result: { status, body } }: Pick<Alone, 'request' | 'result'>): string {
  const text = typeof body === 'string' ? body : JSON.stringify(body);
  return `${request.name} (${request.route}) ${status === 0 ? 'gets no response:' : `gets ${status}`} ${text.replace(/\s+/g, ' ').slice(0, BODY_LENGTH_MAX)}`.trimEnd();
}

/** Throws UsageError if the service does not start, or one of the user's own requests fails alone. @param only names of requests; all if empty */
export async function study(runs: Runs, seed: number, only: readonly string[]): Promise<Study> {
  const studying = new Studying(runs, seed);
  const idle = await warmedUp(studying);
  const { survey, comparer: plain } = idle;
  const notTried = [...survey.unusable];
  const unknown = only.find((name) => !survey.requests.some((one) => one.name === name));
  if (unknown !== undefined)
    throw new UsageError(`--only: there is no request '${unknown}'; choose from ${survey.requests.map(({ name }) => name).join(', ')}`);
  const wanted = survey.requests.filter(({ name, method }) => only.length === 0 || only.includes(name) || method === 'GET');
  studying.habits = { ...studying.habits, ...backgroundOf(survey, idle.steps) };
  await studying.learnShared(wanted, survey);
  const caveats = await awaitLateWork(studying, wanted, plain, survey.options.settleMs !== undefined);

  const [{ state: plainBase }, ...first] = await Promise.all([studying.serial([]), ...wanted.map((one) => studying.alone(one))]);
  const mayBeRead = ({ request, result }: Alone): boolean => request.method === 'GET' && (isSuccess(result) || result.status === 404);
  const failing = first.filter((one) => !isSuccess(one.result) && !mayBeRead(one));
  refuse(failing, survey, notTried);
  const working = first.filter((one) => !failing.includes(one));
  const isJournal = (source: string): boolean => storeKindOf(source) !== postgresKind || namesJournal(source);
  const isRead = async (one: Alone): Promise<boolean> =>
    mayBeRead(one) &&
    plain.differing(plainBase, one.state).every((source) => isJournal(source) && kindOf(source) !== 'call') &&
    !(await studying.usesUp(one, plainBase, plain));
  const reads = (await Promise.all(working.map(async (one) => ((await isRead(one)) ? [one] : [])))).flat();
  if (reads.length > READS_MAX)
    notTried.push(`as state, the responses to ${reads.length - READS_MAX} GET requests after the first ${READS_MAX}`);
  const messages = working.flatMap(({ result }) => result.messages);
  const slots = working.flatMap(({ result }) => slotsIn(result.messages));
  const isReleased = ([source, fact]: Fact): boolean => slots.includes(source) && (fact as { value: unknown }).value === '0';
  const kept = new Set([plainBase, ...working.map(({ state }) => state)].flat().flatMap((fact) => (isReleased(fact) ? [] : [fact[0]])));
  const touched = [
    ...messages.flatMap(({ keys, isWrite }) => (isWrite ? keys.map(keySource) : [])),
    ...working.flatMap(({ steps }) => steps.flatMap(({ kind, object }) => (kind === 'disk' ? [fileSource(`/${object}`)] : []))),
  ];
  studying.habits = {
    ...studying.habits,
    allowsPrompt: studying.habits.allowsPrompt && working.every(({ result, steps }) => isDoneAtResponse(result, steps)),
    reads: reads.slice(0, READS_MAX).map(({ request }) => request.name),
    counters: await countersOf(studying, working),
    transient: [...new Set(touched)].filter((source) => !kept.has(source)).sort(),
  };

  if (survey.options.hasSetup) await studying.trySnapshot(working);

  const repeated = (names: readonly string[]): Promise<Observation[]> =>
    Promise.all(Array.from({ length: FIRST_SAMPLES }, (_, nth) => studying.serial(names, nth)));
  const [bases, all, twice] = await Promise.all([
    repeated([]),
    Promise.all(working.map(({ request }) => studying.alone(request))),
    Promise.all(working.map(({ request: { name } }) => repeated([name, name]))),
  ]);
  // A GET may find nothing until another request has made it.
  const succeedsLater = ({ request }: Alone): boolean =>
    all.some(({ state }) => state.some(([source, value]) => source === readSource(request.name) && isSuccess(value as { status: number })));
  const neverFound = all.filter((one) => !isSuccess(one.result) && !succeedsLater(one));
  if (only.length === 0) refuse(neverFound, survey, notTried);
  const usable = all.filter((one) => !neverFound.includes(one));
  if (usable.length === 0)
    throw new UsageError(["the description has no request that can be used; add some to 'requests'", ...notTried].join('\n  '));

  const ticking = (await Promise.all(usable.map((one) => studying.tickingAfter(one)))).flat();
  const volatile = [...plain.rules.volatile, ...ticking.flatMap((path) => [path, path.replace(/^read (.*?)\.body/, 'response $1')])];
  const learned = withLearned({ ...plain.rules, volatile }, [bases, ...twice]);
  const comparer = new Comparer(learned);
  const base = bases[0]?.state ?? [];
  const changes = all.map(({ request, state, result }, at) => {
    const { results, state: afterTwo } = twice[at]?.[0] ?? { results: [], state };
    return {
      request,
      result,
      state,
      first: comparer.differing(base, state),
      second: comparer.differing(state, afterTwo),
      again: results[1] as Result,
    };
  });
  const stored = (sources: readonly string[]): readonly string[] => sources.filter((source) => kindOf(source) !== 'read');
  const ofReads = changes.filter(({ request }) => studying.habits.reads.includes(request.name));
  // A GET may create a missing data file.
  const isDataFile = (source: string): boolean =>
    kindOf(source) === 'file' && changes.some((one) => !ofReads.includes(one) && one.first.includes(source));
  // Whether a cache has an entry does not matter. A stale one shows in the reads.
  const caches = [
    ...ofReads.flatMap((one) => stored(one.first).filter((source) => !one.second.includes(source) && !isDataFile(source))),
    ...twice.flatMap(([one]) => cachesIn(one?.results.map(({ messages: own }) => own) ?? [])),
  ];
  // What every request changes must not depend on `only`.
  const changedBy = async (request: RequestFacts): Promise<readonly Pick<(typeof changes)[number], 'request' | 'first'>[]> => {
    const { observation } = await studying.run(serialOf([request.name]));
    return observation?.results.every(isSuccess) === true ? [{ request, first: comparer.differing(base, observation.state) }] : [];
  };
  const everyOne = [...changes, ...(await Promise.all(survey.requests.filter((one) => !wanted.includes(one)).map(changedBy))).flat()];
  const routes = new Set(everyOne.map(({ request }) => request.route));
  const rateLimitsOf = ({ result, state, first: changed, second }: (typeof changes)[number]): readonly string[] => {
    const isShort = (source: string): boolean => second.includes(source) && state.some((fact) => fact[0] === source && expiresSoon(fact));
    const counters = rateLimitsIn(result.messages, isShort, studying.habits.transient);
    // Otherwise counting is the work of the request.
    return changed.some((source) => !counters.includes(source)) ? counters : [];
  };
  const journals = [
    ...changes.flatMap(rateLimitsOf),
    ...changes.flatMap(({ again, second }) => (isRejected(again) ? stored(second) : [])),
    ...ofReads.flatMap(({ second }) => stored(second)),
    ...survey.collections.filter(namesJournal),
    // Such as a count of all requests.
    ...(routes.size < 3
      ? []
      : stored(changes[0]?.first ?? []).filter(
          (source) => storeKindOf(source) === redisKind && everyOne.every((one) => one.first.includes(source)),
        )),
  ];
  const rules = { ...learned, journals: [...new Set(journals)].sort(), ignored: [...new Set([...learned.ignored, ...caches])] };
  const timers = new Set(
    idle.steps
      .flatMap(({ kind, object }) => (kind === 'timer' || kind === 'disk' ? [object] : []))
      .filter((one, at, seen) => seen.indexOf(one) !== at),
  );
  const fromMemory = ofReads
    .filter(({ result, again }) => isServedFromMemory(result, again))
    .map(({ request }) => readSource(request.name));
  const profiles = usable
    .filter(({ request }) => only.length === 0 || only.includes(request.name) || isReadMethod(request.method))
    .map(({ request, result, steps, workerSteps }) => {
      const { first: changed = [], second = [], again = result } = changes.find((one) => one.request === request) ?? {};
      const own = steps.filter(({ kind, object }) => kind === 'message' || kind === 'response' || !timers.has(object));
      const isRepeated = isAccepted(again) && stored(second).some((source) => !rules.journals.includes(source));
      const isCounted = isAccepted(again) && second.length > 0;
      const usesCacheInMemory =
        result.messages.length > 0 && [readSource(request.name), ...changed].some((one) => fromMemory.includes(one));
      const seen = { ...request, result, steps: own, workerSteps, changed, isRepeated, isCounted, usesCacheInMemory };
      return profileOf(seen);
    });
  const ineffective = changes
    .filter(({ request }) => !isReadMethod(request.method) && !caveats.some(({ id }) => id === lateWorkId(request.name)))
    .filter(({ result, first: changed }) => changed.length === 0 && !result.messages.some(({ isWrite }) => isWrite));
  return {
    habits: studying.habits,
    rules,
    profiles,
    instances: survey.options.instances,
    notTried,
    caveats: [...caveats, ...ineffective.map(withoutEffect)],
  };
}

/** A redirect to a login page, or GraphQL's errors, have the status of a success. */
const withoutEffect = ({ request, result }: Pick<Alone, 'request' | 'result'>): Caveat => ({
  id: `races/no-effect/${request.name}`,
  text: `${responseText({ request, result })}, but changes nothing that is compared. Check that it reaches its handler. If its state is in memory, add a GET that shows it.`,
});

/** A request of a file is left out. One that the user has written is a mistake. */
function refuse(failing: readonly Alone[], { rejectedInSetup, portAdvice }: Survey, notTried: string[]): void {
  notTried.push(...failing.filter(({ request }) => request.isImported).map((one) => `${responseText(one)} when it is sent alone`));
  const own = failing.filter(({ request }) => !request.isImported);
  if (own.length === 0) return;
  const lines = [
    `${own.length === 1 ? 'a request fails' : 'requests fail'} when sent alone after the setup:`,
    ...own.map((one) => `  ${responseText(one)}`),
    ...rejectedInSetup.map((one) => `The setup was rejected too: ${one}`),
    "Correct the request, or send what it needs in 'setUp'.",
    ...portAdvice,
  ];
  throw withOutput(lines.join('\n'), own[0]?.output ?? []);
}
