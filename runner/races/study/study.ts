/** The second part of a study: repeats requests, to learn what the service generates, caches and records. */
import type { Caveat } from '../../../src/core/run.js';
import { canonical } from '../../../src/core/trace.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { joined } from '../../../src/races/access.js';
import { type Excuse, type Fact, factsIn, isAppendOnly, sourcesOf } from '../../../src/races/facts.js';
import type { Habits } from '../../../src/races/habits.js';
import { type Change, changesBetween, exactChanges } from '../../../src/races/judge/changes.js';
import { Comparer } from '../../../src/races/judge/comparer.js';
import { randomInDigests } from '../../../src/races/judge/digests.js';
import { withLearned } from '../../../src/races/judge/learning.js';
import { isWithin, unique } from '../../../src/races/judge/paths.js';
import type { Allowance, Rules } from '../../../src/races/judge/rules.js';
import { isAccepted, isRejected, isSuccess } from '../../../src/races/judge/statuses.js';
import {
  consultedBy,
  type Observation,
  type Outcome,
  type RequestFacts,
  responseFacts,
  type Result,
  type Survey,
  usualStepsOf,
} from '../../../src/races/observation.js';
import { type Effects, effectsBetween, type Profile, profileOf, type SentTwice } from '../../../src/races/profile.js';
import { isRead, readSource } from '../../../src/races/sources.js';
import {
  lastActivityOf,
  logEntriesOf,
  rateLimitsOf,
  recordsOfAllRoutes,
  recordsOfRead,
  recordsWithoutWork,
  stampsIn,
} from '../../../src/races/tolerances/attempts.js';
import { cachesOf, isServedFromMemory } from '../../../src/races/tolerances/caches.js';
import { rearranged } from '../../../src/races/tolerances/order.js';
import { serialOf } from '../../../src/races/trial.js';
import { EVERY_REQUEST } from '../running/app-memory.js';
import type { Lane } from '../running/lane.js';
import type { Basics } from './basics.js';
import { leftOut, withoutEffect } from './failing.js';
import { type Fresh, referenceOf, startFresh } from './fresh.js';
import { lateWorkId } from './late-work.js';
import { hasSeveralCommits, runsWithoutWork } from './rejections.js';
import { withScheduledCells } from './scheduled.js';
import { type Alone, hasEarlier, type Idle, Studying } from './studying.js';
import { uncomparedOf } from './uncompared.js';

/** Runs of each request twice in turn, from which generated values are learned at first. */
const FIRST_SAMPLES = 3;
const SAMPLES_OF_GLANCE = 2;
const UNCHECKED: Fresh = { samples: [], declined: undefined };

export interface Study {
  readonly habits: Habits;
  readonly rules: Rules;
  readonly survey: Survey;
  /** Of the requests that can be used. */
  readonly profiles: readonly Profile[];
  /** The sources that writing requests or background work read. */
  readonly actedOn: readonly string[];
  readonly instances: 1 | 2;
  /** Sources that are skipped because they look like caches or logs. */
  readonly skipped: readonly Excuse[];
  readonly notTried: readonly string[];
  readonly notes: readonly string[];
  readonly caveats: readonly Caveat[];
  /** What requests send, and no trial can compare. */
  readonly uncompared: readonly string[];
  /** The requests that should write, each with whether a trial could show anything of its work. */
  readonly writers: readonly { readonly name: string; readonly isVisible: boolean }[];
}

interface Sampled extends Alone {
  readonly twice: readonly [Observation, ...Observation[]];
}

type Studied = Sampled & SentTwice;

async function samplesOf(studying: Studying, names: readonly string[], length: number): Promise<Sampled['twice']> {
  const samples = await Promise.all(Array.from({ length }, (_, nth) => studying.serial(names, { nth })));
  return samples as [Observation, ...Observation[]];
}

export const hasEffects = ({ result, steps }: Alone): boolean =>
  result.messages.some(({ commits }) => commits) || steps.some(({ kind }) => kind === 'disk');

/** A GET may find nothing until another request has made it. */
export function isEverFound({ request, result }: Alone, all: readonly Alone[]): boolean {
  const responses = all.flatMap(({ state }) => factsIn(state, readSource(request.name)));
  return isSuccess(result) || responses.some(([, response]) => isSuccess(response as { status: number }));
}

/** What is random, what moves with the clock, and which lists have an order. */
async function originsOf(
  studying: Studying,
  plain: Rules,
  all: readonly Sampled[],
  bases: readonly Outcome[],
  fresh: Fresh,
): Promise<Rules> {
  const ticking = (await Promise.all(all.map((one) => studying.tickingAfter(one.request)))).flat();
  const volatile = [...plain.volatile, ...ticking.flatMap((path) => [path, path.replace(/^read (.*?)\.body/, 'response $1')])];
  const groups = [bases, ...fresh.samples, ...all.map(({ twice }) => twice)];
  const learned = withLearned({ ...plain, volatile, times: { moving: [], inSeconds: [], jittered: [] } }, groups);

  const comparer = new Comparer(learned);
  const before = [bases[0]?.state ?? [], ...all.map(({ state }) => state)];
  const ordered = all.flatMap(({ state, twice: [second] }) =>
    [...before, second.state].flatMap((other) => rearranged(other, state, comparer)),
  );
  // Equal runs may shuffle one of them.
  return ordered.length === 0 ? learned : withLearned({ ...learned, ordered: unique(ordered) }, groups);
}

function responsesIn(base: Outcome, all: readonly Sampled[]): readonly Fact[] {
  const outcomes = [base, ...all.flatMap(({ state, result, twice: [second] }) => [{ state, results: [result] }, second])];
  return outcomes.flatMap(({ state, results }) => [...state.filter(([source]) => isRead(source)), ...responseFacts(results)]);
}

/** Only within one run does a new time show as a change. */
async function activityOf(
  studying: Studying,
  one: Studied,
  comparer: Comparer,
  all: readonly Pick<SentTwice, 'result'>[],
): Promise<readonly Allowance[]> {
  if (!isAccepted(one.again) || !hasSeveralCommits(one.result) || stampsIn(one.first).length === 0) return [];
  const { name } = one.request;
  const { previous = [], state = [] } = (await studying.run({ ...serialOf([name, name]), readsBeforeLast: true })).observation ?? {};
  return lastActivityOf(one, exactChanges(previous, state, comparer), all);
}

/** What the requests and the background work of the whole description use. It must not depend on `--only`. */
interface Usage {
  /** Each request, sent alone. */
  readonly everyOne: readonly Pick<SentTwice, 'request' | 'result'>[];
  readonly isConsulted: (source: string) => boolean;
}

async function usageOf(studying: Studying, { idle: { survey }, isPartial, elsewhere }: Basics, all: readonly Studied[]): Promise<Usage> {
  const dataOf = ({ data, earlier }: RequestFacts): Partial<Habits> => ({ data, after: earlier?.[0] });
  const sendOther = async (request: RequestFacts): Promise<Usage['everyOne']> => {
    const { results = [] } = (await studying.run(serialOf([request.name]), { habits: dataOf(request) })).observation ?? {};
    return results.filter(isSuccess).map((result) => ({ request, result }));
  };
  const isAmong = (some: readonly Alone[], { name }: RequestFacts): boolean => some.some(({ request }) => request.name === name);
  const known = [...all, ...elsewhere.filter(({ request, result }) => isSuccess(result) && !isAmong(all, request))];
  const others = isPartial ? survey.requests.filter((request) => !isAmong(known, request)) : [];
  const everyOne = [...known, ...(await Promise.all(others.map(sendOther))).flat()];
  const consulted = consultedBy([...everyOne.flatMap(({ result }) => result.messages), ...all.flatMap(({ again }) => again.messages)]);
  return { everyOne, isConsulted: (source) => consulted.has(source) || polledIn(survey).includes(source) };
}

async function recordsIn(studying: Studying, usage: Usage, all: readonly Studied[], comparer: Comparer): Promise<readonly Allowance[]> {
  const { everyOne, isConsulted } = usage;
  const isGet = ({ request }: Alone): boolean => studying.habits.reads.includes(request.name);
  const isShown = (source: string): boolean =>
    everyOne.some(
      ({ result: { messages } }) =>
        consultedBy(messages).has(source) && !messages.some(({ verb, writes }) => verb === 'update' && writes.has(source)),
    );
  const ofReads = all.filter(isGet).flatMap(recordsOfRead);

  const ofWriter = async (one: Studied): Promise<readonly Allowance[]> => {
    const runs = await runsWithoutWork(studying, one.result, one.again, comparer);
    const limiters = rateLimitsOf(
      one,
      runs.find(({ result, cause }) => isRejected(result) && cause !== 'spoiled'),
      isShown,
    );
    const activity = await activityOf(studying, one, comparer, everyOne);
    const known = [...limiters, ...activity, ...logEntriesOf(one, isConsulted), ...recordsOfAllRoutes(one, everyOne, isConsulted)];
    const isNew = (change: Change): boolean => ![...ofReads, ...limiters].some(({ path }) => isWithin(change.path, path));
    return [...runs.flatMap((run) => recordsWithoutWork(one, { ...run, changes: run.changes.filter(isNew) }, isConsulted)), ...known];
  };
  const records = [...ofReads, ...(await Promise.all(all.filter((one) => !isGet(one)).map(ofWriter))).flat()];
  return [...new Map(records.toReversed().map((record) => [canonical({ ...record, why: '' }), record])).values()].toReversed();
}

function polledIn({ messages, ofOtherHosts }: Survey): readonly string[] {
  return unique([...joined([...messages, ...ofOtherHosts]).reads]);
}

function profilesOf(
  all: readonly Studied[],
  reads: readonly Studied[],
  { steps: idleSteps, survey }: Idle,
  { records }: Usage & { readonly records: readonly Allowance[] },
  effectsOf: (state: readonly Fact[]) => Effects,
): readonly Profile[] {
  const idle = idleSteps.filter(({ kind }) => kind === 'timer' || kind === 'disk').map(({ object }) => object);
  const periodic = new Set(idle.filter((object, at) => idle.indexOf(object) !== at));
  const fromMemory = reads.filter(({ result, again }) => isServedFromMemory(result, again)).map(({ request }) => readSource(request.name));
  const isWork = (change: Change): boolean => !isRead(change.source) && !records.some(({ path }) => isWithin(change.path, path));

  return all.map((one) => {
    const { request, result, again, twice, steps, workerSteps, workerMessages, observation, state, second } = one;
    const effects = effectsOf(state);
    return profileOf({
      ...request,
      result,
      steps: steps.filter(({ kind, object }) => kind === 'message' || kind === 'response' || !periodic.has(object)),
      workerSteps,
      workerMessages,
      causesWebhooks: (observation?.callbacks ?? []).length > 0,
      ...effects,
      isRepeated: isAccepted(again) && second.some(isWork),
      isCounted: isAccepted(again) && second.length > 0,
      feedsJob: polledIn(survey).some((source) => joined(result.messages).writes.has(source)),
      usesCacheInMemory:
        result.messages.length > 0 && [readSource(request.name), ...effects.changed].some((source) => fromMemory.includes(source)),
      differsWhenWarm: String(usualStepsOf(result)) !== String(usualStepsOf(twice.at(-1)?.results[0])),
    });
  });
}

/** Finds the requests that change nothing that is compared. */
function effectsOfWriters(
  all: readonly Studied[],
  { caveats, habits, idle }: Basics,
  comparer: Comparer,
): Pick<Study, 'caveats' | 'uncompared' | 'writers'> {
  const writing = all.filter(({ request }) => !request.isQuery);
  const isLate = ({ request }: Alone): boolean => caveats.some(({ id }) => id === lateWorkId(request.name));
  const ineffective = writing.filter(
    (one) => !isLate(one) && !hasEarlier(one) && one.first.length === 0 && !one.result.messages.some(({ isWrite }) => isWrite),
  );
  // State in memory may show in the response alone, as the next number or as a rejection.
  const respondsAlike = ({ inTurn, again }: Studied): boolean =>
    inTurn[0]?.status === again.status && comparer.differing(responseFacts(inTurn.slice(0, 1)), responseFacts([again])).length === 0;
  const uncompared = all.flatMap((one) => uncomparedOf(one, habits, idle));
  return {
    caveats: [...caveats, ...ineffective.map(withoutEffect), ...uncompared.map(({ caveat }) => caveat)],
    uncompared: uncompared.map(({ what }) => what),
    writers: writing.map((one) => ({ name: one.request.name, isVisible: !ineffective.includes(one) || !respondsAlike(one) })),
  };
}

export const noRequest = (notTried: readonly string[]): UsageError =>
  new UsageError(["the description has no request that can be used; add some to 'requests'", ...notTried].join('\n  '));

/**
 * Throws UsageError if no request can be used.
 * @param preview the requests for a first look. That learns no records of attempts, so it can judge only trials without a rejection.
 */
export async function study(lane: Lane, basics: Basics, preview?: readonly Alone[]): Promise<Study> {
  const { idle, plain, isGlance = false } = basics;
  const samples = isGlance ? SAMPLES_OF_GLANCE : FIRST_SAMPLES;
  const requests = preview ?? basics.requests;
  const studying = new Studying(lane, basics.habits);
  const acting = requests.filter((one) => hasEffects(one) || !one.request.isQuery).map(({ request }) => request.name);
  const fresh = isGlance ? UNCHECKED : await startFresh(studying, acting, basics);

  // Kills aim at the steps of a new process.
  const [bases, alone] = await Promise.all([
    samplesOf(studying, [], isGlance ? 1 : samples),
    Promise.all(requests.map(({ request }) => studying.alone(request, { isCold: !isGlance && acting.includes(request.name) }))),
  ]);
  const found = alone.filter((one) => isEverFound(one, alone));
  const missing = basics.isPartial || preview !== undefined ? [] : alone.filter((one) => !found.includes(one) && !hasEarlier(one));
  const notTried = [...basics.notTried, ...leftOut(missing, idle.survey)];
  if (found.length === 0) throw noRequest(notTried);
  const sampled = await Promise.all(
    found.map(async (one) => ({ ...one, twice: await samplesOf(studying, [one.request.name, one.request.name], samples) })),
  );

  const origins = await originsOf(studying, plain.rules, sampled, bases, fresh);
  // A digest cannot be masked afterwards, so the runs are repeated with digests that leave the random fields out.
  const random = basics.habits.randomInDigests === undefined ? randomInDigests(responsesIn(bases[0], sampled), origins.volatile) : [];
  if (random.length > 0) return study(lane, { ...basics, habits: { ...basics.habits, randomInDigests: random } }, preview);

  const comparer = new Comparer(origins);
  const all = sampled.map((one): Studied => {
    const [{ state, results }] = one.twice;
    const first = changesBetween(bases[0].state, one.state, comparer);
    return { ...one, first, second: changesBetween(one.state, state, comparer), inTurn: results, again: results[1] as Result };
  });
  const reads = all.filter(({ request }) => studying.habits.reads.includes(request.name));
  const caches = cachesOf(all, reads, comparer);
  const usage = await usageOf(studying, { ...basics, isPartial: basics.isPartial && preview === undefined }, all);
  const recording = preview === undefined ? await recordsIn(studying, usage, all, new Comparer({ ...origins, caches })) : [];
  const records = [...(origins.records ?? []), ...recording];

  if (!isGlance && studying.habits.reads.length === 0)
    lane.memory.references.set(EVERY_REQUEST, referenceOf(studying.planOf(serialOf([])), bases, comparer));
  const logs = sourcesOf(all.flatMap(({ state }) => state.filter(isAppendOnly))).filter(
    (source) => origins.dataFiles?.includes(source) !== true,
  );
  const profiles = profilesOf(all, reads, idle, { ...usage, records }, (state) => effectsBetween(bases[0].state, state, comparer));
  const rules = { ...origins, caches, records, polled: polledIn(idle.survey), bestEffort: idle.survey.options.bestEffort };
  const acted = [...basics.requests, ...basics.elsewhere].filter(({ request }) => !request.isQuery);
  return {
    habits: studying.habits,
    rules: preview === undefined ? await withScheduledCells(studying, profiles, rules) : rules,
    profiles,
    actedOn: unique([...consultedBy(acted.flatMap((one) => [...one.result.messages, ...one.workerMessages])), ...rules.polled]),
    survey: idle.survey,
    instances: idle.survey.options.instances,
    skipped: [
      ...caches.map((what) => ({ what, why: 'it is filled like a cache' })),
      ...logs.map((what) => ({ what, why: 'the app only appends to it, as to a log' })),
    ],
    notTried,
    notes: fresh.declined === undefined ? [] : [`Each start repeats the migrations and the setup, because ${fresh.declined}`],
    ...effectsOfWriters(all, basics, comparer),
  };
}
