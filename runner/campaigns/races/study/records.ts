/**
 * Recognizes records of attempts, such as audit rows and rate limits, by what the service does with them. The rules are pure, and read no name.
 * A record may differ after a rejection or an interruption. Everything else is work.
 */
import { joined } from '../../../../src/races/access.js';
import { expiresSoon, type Fact, factsIn } from '../../../../src/races/facts.js';
import { type Change, growthOf, isAppended } from '../../../../src/races/judge/changes.js';
import { ID } from '../../../../src/races/judge/generated-names.js';
import { markerOf, markersOf, shapeOfLeaf } from '../../../../src/races/judge/masked.js';
import { type Leaf, unique } from '../../../../src/races/judge/paths.js';
import type { AttemptRecord } from '../../../../src/races/judge/rules.js';
import { isRejected } from '../../../../src/races/judge/statuses.js';
import type { Message, RequestFacts, Result } from '../../../../src/races/observation.js';
import { isKept, isRead, routeOf } from '../../../../src/races/sources.js';
import { isToStore } from '../../../../src/races/stores/lookup.js';

const TOO_MANY_REQUESTS = 429;
/** Fewer may share a ledger. */
const ROUTES_MIN = 3;

/** A request that succeeds, sent twice. */
export interface Conduct {
  readonly request: RequestFacts;
  readonly result: Result;
  /** After the first. */
  readonly state: readonly Fact[];
  /** What the first has changed, and what the second. */
  readonly first: readonly Change[];
  readonly second: readonly Change[];
}

/** The same request in a run in which it was rejected, or declined its work. */
export interface WithoutWork {
  /** `spoiled`: it was sent without its body and headers. */
  readonly cause: 'repeated' | 'limit' | 'spoiled';
  readonly result: Result;
  readonly changes: readonly Change[];
}

/** What the requests and the background work read. */
type IsConsulted = (source: string) => boolean;

const kept = (changes: readonly Change[]): readonly Change[] => changes.filter(({ source }) => isKept(source));
const sourcesIn = (changes: readonly Change[]): readonly string[] => unique(changes.map(({ source }) => source));
const markersIn = (changes: readonly Change[]): readonly string[] =>
  unique(changes.flatMap(({ after }) => after.flatMap(({ item }) => markersOf(item))));
const itemsIn = (changes: readonly Change[]): number => new Set(changes.flatMap(({ after }) => after.map(({ item }) => item))).size;
const isTime = ({ value }: Leaf): boolean => shapeOfLeaf(value).includes('<time');
const counts = (change: Change): boolean => Math.abs(growthOf(change) ?? 0) === 1;
const expiresIn = ({ state }: Conduct, source: string): boolean => factsIn(state, source).some(expiresSoon);

/** The writes that last, without locks and the like. */
function lastingWrites({ result, first }: Conduct): readonly Message[] {
  const changed = sourcesIn(first);
  return result.messages.filter(
    (message) => message.isWrite && (!isToStore(message) || changed.some((source) => message.writes.has(source))),
  );
}

const isWrittenFirst = (conduct: Conduct, source: string): boolean => lastingWrites(conduct)[0]?.writes.has(source) === true;

/** Whether the response or other data has an id that was generated for it. */
function isReferenced({ result, first }: Conduct, source: string): boolean {
  const idsIn = (changes: readonly Change[]): readonly string[] =>
    JSON.stringify(changes.map(({ after }) => after.map(({ value }) => value))).match(ID) ?? [];
  const elsewhere = [...idsIn(first.filter((change) => change.source !== source)), ...(JSON.stringify(result.body).match(ID) ?? [])];
  return idsIn(first.filter((change) => change.source === source)).some((id) => elsewhere.includes(id));
}

function recordOf({ first }: Conduct, change: Change, why: string): AttemptRecord {
  const { source, path } = change;
  // If a success changes more items there, the further ones are its work.
  const ofSuccess = first.filter((one) => one.path === path);
  const recording = markersIn([change]);
  const ownValues = unique(
    ofSuccess.flatMap(({ after }) => (path === source ? [] : after.map((leaf) => markerOf(leaf.path.slice(source.length), leaf.value)))),
  );
  const working = markersIn(ofSuccess).filter((marker) => !recording.includes(marker) && !ownValues.includes(marker));
  return {
    path,
    why,
    ...(itemsIn(ofSuccess) > itemsIn([change]) && isKept(source) && { except: working }),
    ...(first.some((one) => one.path === source) && { createsItem: true }),
  };
}

/** With the TTL of each, which a kill may keep from being set. */
function recordsIn(conduct: Conduct, changes: readonly Change[], why: string): readonly AttemptRecord[] {
  const expiring = sourcesIn(changes).filter((source) => expiresIn(conduct, source));
  return [...changes.map((change) => recordOf(conduct, change, why)), ...expiring.map((source) => ({ path: `${source}.expires`, why }))];
}

/** Whether it only counts, notes the time, or adds an entry that nothing uses. */
function looksLikeRecord(conduct: Conduct, change: Change, isConsulted: IsConsulted): boolean {
  if (counts(change) || (change.after.length > 0 && change.after.every(isTime))) return true;
  return isAppended(change) && !isConsulted(change.source) && !isReferenced(conduct, change.source);
}

/** A request that writes before it checks a limit leaves real work at its rejection. So only what looks like a record counts there. */
function atLimit(conduct: Conduct, { result, changes }: WithoutWork, isConsulted: IsConsulted): readonly Change[] {
  const deciding = result.messages.findLast(({ reads, verb }) => reads.size > 0 && verb !== 'insert')?.reads ?? new Set();
  if (result.status === TOO_MANY_REQUESTS) {
    const isLimiter = ({ source }: Change): boolean =>
      deciding.has(source) && isWrittenFirst(conduct, source) && !isReferenced(conduct, source);
    return [...kept(changes), ...conduct.second.filter(isLimiter)];
  }
  // What causes the rejection is a stock, unless it resets or another cell of its source does so.
  const hasOtherWork = (source: string): boolean =>
    conduct.second.some((one) => one.source === source && !changes.some(({ path }) => path === one.path));
  const isStock = (change: Change): boolean =>
    !isAppended(change) && deciding.has(change.source) && !expiresIn(conduct, change.source) && !hasOtherWork(change.source);
  return kept(changes).filter((change) => looksLikeRecord(conduct, change, isConsulted) && !isStock(change));
}

/** What a request changes even when it does no work. */
export function recordsWithoutWork(conduct: Conduct, idle: WithoutWork, isConsulted: IsConsulted): readonly AttemptRecord[] {
  const { name } = conduct.request;
  const stored = kept(idle.changes);
  const withReads = (changes: readonly Change[], why: string): readonly AttemptRecord[] => {
    const reads = stored.every((change) => changes.includes(change)) ? idle.changes.filter(({ source }) => isRead(source)) : [];
    return changes.length === 0 ? [] : recordsIn(conduct, [...changes, ...reads], why);
  };
  if (idle.cause === 'limit') return withReads(atLimit(conduct, idle, isConsulted), `it records or limits the attempts of ${name}`);
  if (idle.cause === 'repeated' && isRejected(idle.result)) return withReads(stored, `it also changes when ${name} is rejected`);

  const [source, another] = sourcesIn(stored);
  if (source === undefined || another !== undefined || !stored.every((change) => looksLikeRecord(conduct, change, isConsulted))) return [];
  if (idle.cause === 'spoiled') {
    const triesWork = idle.result.messages.some(({ isWrite, writes }) => isWrite && !writes.has(source));
    return triesWork ? [] : withReads(stored, `it also changes when an invalid ${name} is rejected`);
  }
  // What follows a step that only the first request needs may be the work of other requests.
  const scope = isWrittenFirst(conduct, source) ? {} : { requests: [name] };
  return withReads(stored, `it also changes when ${name} has nothing to do`).map((record) => ({ ...record, ...scope }));
}

/** What a GET changes every time. */
export function recordsOfRead(conduct: Conduct): readonly AttemptRecord[] {
  return kept(conduct.second).length === 0
    ? []
    : recordsIn(conduct, conduct.second, `it also changes when ${conduct.request.name} only reads`);
}

/**
 * The rate limits of a request: items that expire within about a day, and count it before it does its work.
 * @param rejection one that serial runs have shown. A limiter counts that request too, unless it rejects it itself.
 */
export function rateLimitsOf(conduct: Conduct, rejection: WithoutWork | undefined, isShown: IsConsulted): readonly AttemptRecord[] {
  const isPassed = (source: string): boolean =>
    rejection !== undefined && rejection.result.status !== TOO_MANY_REQUESTS && !sourcesIn(rejection.changes).includes(source);
  const isTally = (change: Change): boolean =>
    growthOf(change) !== undefined || (isAppended(change) && change.path !== change.source && change.after.some(isTime));
  const tallies = conduct.second.filter((change) => isTally(change) && expiresIn(conduct, change.source));
  const candidates = sourcesIn(tallies).filter((source) => !isShown(source) && !isPassed(source));

  const writes = lastingWrites(conduct);
  const workAt = writes.findIndex((message) => !candidates.some((source) => message.writes.has(source)));
  const before = joined(workAt === -1 ? writes : writes.slice(0, workAt)).writes;
  const limiters = candidates.filter((source) => before.has(source));
  // Otherwise counting is the work of the request.
  const hasWork = conduct.first.some(({ source }) => !limiters.includes(source));
  return hasWork ? limiters.map((path) => ({ path, why: `it expires, and counts ${conduct.request.name} before its work` })) : [];
}

/** Whether a new entry names the work, and is no part of it: it has a label from the code, and accounts for no amount and no item of a stock. */
function namesWork(conduct: Conduct, { source, after }: Change): boolean {
  const work = kept(conduct.second).filter((change) => change.source !== source);
  const amounts = work.map((change) => Math.abs(growthOf(change) ?? 0)).filter((amount) => amount > 1);
  const columns = after.filter(({ path }) => path.lastIndexOf('.') === source.length);
  const hasAmount = columns.some(({ value }) => amounts.includes(Math.abs(Number(value))) || Number(value) < 0);

  const data = conduct.request.content + JSON.stringify(conduct.state.flatMap(([own, value]) => (own === source ? [] : [value])));
  const firstValues = conduct.first.flatMap((change) => change.after.map(({ value }) => value));
  const isLabel = ({ value }: Leaf): boolean =>
    typeof value === 'string' && /^\D/.test(value) && firstValues.includes(value) && !data.includes(`"${value}"`);
  const takesItem = work.some((change) => growthOf(change) === -1);
  const isApart =
    isWrittenFirst(conduct, source) || conduct.result.messages.some(({ transaction, commits }) => transaction === 'end' && commits);
  const isOwnCommit = conduct.result.messages.some(({ writes, commits }) => commits && writes.has(source));
  return isApart && isOwnCommit && !hasAmount && !takesItem && after.some(isLabel);
}

function hasRequestLine({ request: { method, route } }: Conduct, { after }: Change): boolean {
  const paths = after.flatMap(({ value }) => (typeof value === 'string' ? (/(?<=^| )\/\S*/.exec(value) ?? []) : []));
  return paths.some((path) => routeOf(method, path) === route);
}

/** Entries that each request adds, that nothing uses, and that describe the request instead of its work. */
export function logEntriesOf(conduct: Conduct, isConsulted: IsConsulted): readonly AttemptRecord[] {
  const { name } = conduct.request;
  const isBesideWork = ({ source }: Change): boolean => conduct.first.some((change) => change.source !== source && !isRead(change.source));
  const entries = kept(conduct.second).filter((change) => isAppended(change) && !isConsulted(change.source) && isBesideWork(change));
  return entries.flatMap((change) => {
    if (hasRequestLine(conduct, change)) return [recordOf(conduct, change, `it logs the path of ${name}, and nothing reads it`)];
    if (isReferenced(conduct, change.source) || !namesWork(conduct, change)) return [];
    return [
      { ...recordOf(conduct, change, `${name} only names its work there, and nothing reads it`), requests: [name], isDoubtful: true },
    ];
  });
}

/** What the requests of all routes write outside their transactions, as a middleware does. @param all each request, sent alone */
export function recordsOfAllRoutes(
  conduct: Conduct,
  all: readonly Pick<Conduct, 'request' | 'result'>[],
  isConsulted: IsConsulted,
): readonly AttemptRecord[] {
  if (new Set(all.map(({ request }) => request.route)).size < ROUTES_MIN) return [];
  const isEverywhere = (source: string): boolean =>
    all.every(({ result }) => result.messages.some(({ writes, commits }) => commits && writes.has(source)));
  const isTally = (change: Change): boolean => looksLikeRecord(conduct, change, isConsulted) && !isConsulted(change.source);
  const shared = kept(conduct.second).filter((change) => isEverywhere(change.source) && isTally(change));
  return recordsIn(conduct, shared, 'every request changes it, and nothing reads it');
}
