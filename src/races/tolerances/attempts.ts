/**
 * A record of attempts, such as an audit row or a rate limit, may be ahead of or behind the work after a rejection or an interruption. The rules
 * below recognize one by what the service does with it, and read no name. Everything else is work.
 *
 * Needed by: a service that counts each request in `players.requests`, even one that it rejects.
 * Must not hide: coins that a killed request has taken from the same row without giving the item.
 */
import { joined } from '../access.js';
import { expiresSoon, factsIn } from '../facts.js';
import { type Change, growthOf, isAppended } from '../judge/changes.js';
import { idPattern } from '../judge/generated-names.js';
import { markerOf, markersOf, shapeOfLeaf } from '../judge/masked.js';
import { type Leaf, unique } from '../judge/paths.js';
import { type Allowance, recordsOf } from '../judge/rules.js';
import { isRejected } from '../judge/statuses.js';
import { timesIn } from '../judge/time-values.js';
import type { Message, Result } from '../observation.js';
import type { SentTwice } from '../profile.js';
import { isKept, isRead, routeOf } from '../sources.js';
import { isToStore } from '../stores/lookup.js';
import type { Tolerance } from './tolerance.js';
import { identifiersIn } from '../../wire/sql.js';

const TOO_MANY_REQUESTS = 429;
/** Fewer may share a ledger. */
const ROUTES_MIN = 3;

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
const expiresIn = ({ state }: SentTwice, source: string): boolean => factsIn(state, source).some(expiresSoon);

/** The writes that last, without locks and the like. */
function lastingWrites({ result, first }: SentTwice): readonly Message[] {
  const changed = sourcesIn(first);
  return result.messages.filter(
    (message) => message.isWrite && (!isToStore(message) || changed.some((source) => message.writes.has(source))),
  );
}

const isWrittenFirst = (sent: SentTwice, source: string): boolean => lastingWrites(sent)[0]?.writes.has(source) === true;

/** Whether the response or other data has an id that was generated for it. */
function isReferenced({ result, first }: SentTwice, source: string): boolean {
  const idsIn = (changes: readonly Change[]): readonly string[] =>
    JSON.stringify(changes.map(({ after }) => after.map(({ value }) => value))).match(idPattern()) ?? [];
  const elsewhere = [
    ...idsIn(first.filter((change) => change.source !== source)),
    ...(JSON.stringify(result.body).match(idPattern()) ?? []),
  ];
  return idsIn(first.filter((change) => change.source === source)).some((id) => elsewhere.includes(id));
}

/** The record for one changed cell. One table may hold both records and work, as events of the types `tried` and `paid`. */
function recordOf({ first }: SentTwice, change: Change, why: string): Allowance {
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

/** The records for these cells and for their TTLs, which a kill may keep from being set. */
function recordsIn(sent: SentTwice, changes: readonly Change[], why: string): readonly Allowance[] {
  const expiring = sourcesIn(changes).filter((source) => expiresIn(sent, source));
  return [...changes.map((change) => recordOf(sent, change, why)), ...expiring.map((source) => ({ path: `${source}.expires`, why }))];
}

/** Whether it only counts, notes the time, or adds an entry that nothing uses. */
function looksLikeRecord(sent: SentTwice, change: Change, isConsulted: IsConsulted): boolean {
  if (counts(change) || (change.after.length > 0 && change.after.every(isTime))) return true;
  return isAppended(change) && !isConsulted(change.source) && !isReferenced(sent, change.source);
}

/** A request that writes before it checks a limit leaves real work at its rejection. So only what looks like a record counts there. */
function atLimit(sent: SentTwice, { result, changes }: WithoutWork, isConsulted: IsConsulted): readonly Change[] {
  const deciding = result.messages.findLast(({ reads, verb }) => reads.size > 0 && verb !== 'insert')?.reads ?? new Set();
  if (result.status === TOO_MANY_REQUESTS) {
    const isLimiter = ({ source }: Change): boolean => deciding.has(source) && isWrittenFirst(sent, source) && !isReferenced(sent, source);
    return [...kept(changes), ...sent.second.filter(isLimiter)];
  }
  // A value that the request read just before its rejection is inventory, such as seats left, and must match exactly. It is only a counter if it
  // has a TTL, or if a success changes another column, as with request_count beside a balance.
  const hasOtherWork = (source: string): boolean =>
    sent.second.some((one) => one.source === source && !changes.some(({ path }) => path === one.path));
  const isStock = (change: Change): boolean =>
    !isAppended(change) && deciding.has(change.source) && !expiresIn(sent, change.source) && !hasOtherWork(change.source);
  return kept(changes).filter((change) => looksLikeRecord(sent, change, isConsulted) && !isStock(change));
}

/** What a request changes even when it does no work. */
export function recordsWithoutWork(sent: SentTwice, idle: WithoutWork, isConsulted: IsConsulted): readonly Allowance[] {
  const { name } = sent.request;
  const stored = kept(idle.changes);
  const withReads = (changes: readonly Change[], why: string): readonly Allowance[] => {
    const reads = stored.every((change) => changes.includes(change)) ? idle.changes.filter(({ source }) => isRead(source)) : [];
    return changes.length === 0 ? [] : recordsIn(sent, [...changes, ...reads], why);
  };
  if (idle.cause === 'limit') return withReads(atLimit(sent, idle, isConsulted), `it records or limits the attempts of ${name}`);
  if (idle.cause === 'repeated' && isRejected(idle.result)) return withReads(stored, `it also changes when ${name} is rejected`);

  const [source, another] = sourcesIn(stored);
  if (source === undefined || another !== undefined || !stored.every((change) => looksLikeRecord(sent, change, isConsulted))) return [];
  if (idle.cause === 'spoiled') {
    const triesWork = idle.result.messages.some(({ isWrite, writes }) => isWrite && !writes.has(source));
    return triesWork ? [] : withReads(stored, `it also changes when an invalid ${name} is rejected`);
  }
  // What follows a step that only the first request needs may be the work of other requests.
  const scope = isWrittenFirst(sent, source) ? {} : { requests: [name] };
  return withReads(stored, `it also changes when ${name} has nothing to do`).map((record) => ({ ...record, ...scope }));
}

/** What a GET changes every time. */
export function recordsOfRead(sent: SentTwice): readonly Allowance[] {
  return kept(sent.second).length === 0 ? [] : recordsIn(sent, sent.second, `it also changes when ${sent.request.name} only reads`);
}

/**
 * The rate limits of a request: items that expire within about a day, and count it before it does its work.
 * @param rejection one that serial runs have shown. A limiter counts that request too, unless it rejects it itself.
 */
export function rateLimitsOf(sent: SentTwice, rejection: WithoutWork | undefined, isShown: IsConsulted): readonly Allowance[] {
  const isPassed = (source: string): boolean =>
    rejection !== undefined && rejection.result.status !== TOO_MANY_REQUESTS && !sourcesIn(rejection.changes).includes(source);
  const isTally = (change: Change): boolean =>
    growthOf(change) !== undefined || (isAppended(change) && change.path !== change.source && change.after.some(isTime));
  const tallies = sent.second.filter((change) => isTally(change) && expiresIn(sent, change.source));
  const candidates = sourcesIn(tallies).filter((source) => !isShown(source) && !isPassed(source));

  const writes = lastingWrites(sent);
  const workAt = writes.findIndex((message) => !candidates.some((source) => message.writes.has(source)));
  const before = joined(workAt === -1 ? writes : writes.slice(0, workAt)).writes;
  const limiters = candidates.filter((source) => before.has(source));
  // Otherwise counting is the work of the request.
  const hasWork = sent.first.some(({ source }) => !limiters.includes(source));
  return hasWork ? limiters.map((path) => ({ path, why: `it expires, and counts ${sent.request.name} before its work` })) : [];
}

/**
 * Whether a new entry may be the work itself: something refers to it, it has the amount of the purchase, or a stock drops by one beside it.
 * @param changes those of the request that has added it
 */
function mayBeWork(sent: SentTwice, { source, after }: Change, changes = sent.first): boolean {
  const work = kept(changes).filter((change) => change.source !== source);
  const amounts = work.map((change) => Math.abs(growthOf(change) ?? 0)).filter((amount) => amount > 1);
  const columns = after.filter(({ path }) => path.lastIndexOf('.') === source.length);
  const hasAmount = columns.some(({ value }) => amounts.includes(Math.abs(Number(value))) || Number(value) < 0);
  const takesItem = work.some((change) => growthOf(change) === -1);
  return hasAmount || takesItem || isReferenced(sent, source);
}

/**
 * Whether a new entry only names the work with a label from the code, as `{ action: 'purchase' }` does.
 * @param changes those of the request that has added it
 */
function isAuditEntry(sent: SentTwice, change: Change, changes = sent.first): boolean {
  const data = sent.request.content + JSON.stringify(sent.state.flatMap(([own, value]) => (own === change.source ? [] : [value])));
  const firstValues = sent.first.flatMap(({ after }) => after.map(({ value }) => value));
  const isLabel = ({ value }: Leaf): boolean =>
    typeof value === 'string' && /^\D/.test(value) && firstValues.includes(value) && !data.includes(`"${value}"`);
  return change.after.some(isLabel) && !mayBeWork(sent, change, changes);
}

function isCommittedApart(sent: SentTwice, source: string): boolean {
  const isApart = isWrittenFirst(sent, source) || sent.result.messages.some(({ transaction, commits }) => transaction === 'end' && commits);
  const isOwnCommit = sent.result.messages.some(({ writes, commits }) => commits && writes.has(source));
  return isApart && isOwnCommit;
}

function hasRequestLine({ request: { method, route } }: SentTwice, { after }: Change): boolean {
  const paths = after.flatMap(({ value }) => (typeof value === 'string' ? (/(?<=^| )\/\S*/.exec(value) ?? []) : []));
  return paths.some((path) => routeOf(method, path) === route);
}

/** Entries that each request adds, that nothing uses, and that describe the request instead of its work. */
export function logEntriesOf(sent: SentTwice, isConsulted: IsConsulted): readonly Allowance[] {
  const { name } = sent.request;
  const isBesideWork = ({ source }: Change): boolean => sent.first.some((change) => change.source !== source && !isRead(change.source));
  const entries = kept(sent.second).filter((change) => isAppended(change) && !isConsulted(change.source) && isBesideWork(change));
  return entries.flatMap((change) => {
    if (hasRequestLine(sent, change)) return [recordOf(sent, change, `it logs the path of ${name}, and nothing reads it`)];
    if (!isAuditEntry(sent, change, sent.second) || !isCommittedApart(sent, change.source)) return [];
    return [{ ...recordOf(sent, change, `${name} only names its work there, and nothing reads it`), requests: [name], isDoubtful: true }];
  });
}

/** What the requests of all routes write outside their transactions, as a middleware does. @param all each request, sent alone */
export function recordsOfAllRoutes(
  sent: SentTwice,
  all: readonly Pick<SentTwice, 'request' | 'result'>[],
  isConsulted: IsConsulted,
): readonly Allowance[] {
  if (new Set(all.map(({ request }) => request.route)).size < ROUTES_MIN) return [];
  const isEverywhere = (source: string): boolean =>
    all.every(({ result }) => result.messages.some(({ writes, commits }) => commits && writes.has(source)));
  const isTally = (change: Change): boolean => looksLikeRecord(sent, change, isConsulted) && !isConsulted(change.source);
  const shared = kept(sent.second).filter((change) => isEverywhere(change.source) && isTally(change));
  return recordsIn(sent, shared, 'every request changes it, and nothing reads it');
}

/** The changes that set a cell to a time of today. */
export const stampsIn = (changes: readonly Change[]): readonly Change[] =>
  changes.filter(
    ({ source, path, after }) =>
      isKept(source) && path !== source && after.length > 0 && after.every(({ value }) => /^"?<time>"?$/.test(shapeOfLeaf(value))),
  );

const isNamedIn = (text: string, { path }: Change): boolean => identifiersIn(text).has(path.split('.').at(-1)?.toLowerCase() ?? '');

/** Whether the `WHERE` of a statement of these requests names the column. */
export function isInCondition(change: Change, all: readonly Pick<SentTwice, 'result'>[]): boolean {
  const statements = all
    .flatMap(({ result }) => result.messages)
    .filter(({ reads, writes }) => reads.has(change.source) || writes.has(change.source));
  return statements.some(({ text }) => isNamedIn(/\bwhere\b.*?(?=\breturning\b|$)/is.exec(text)?.[0] ?? '', change));
}

/** Whether the new value lies within the run, unlike the end of a lease. */
function isPresent({ source, after }: Change, { state }: SentTwice): boolean {
  const endMs = state.find(([own]) => own === source)?.[2]?.span?.toMs ?? 0;
  return after.every(({ value }) => timesIn(value).every((ms) => ms <= endMs));
}

/**
 * The time of the last activity, such as `users.last_seen`. Every repetition sets it to the present, in a write of its own, and no condition names
 * it. `codes.used_at` is set only once, so it stays work.
 * @param repeated what the second of two in turn has changed, by exact values
 * @param all each request, sent alone
 */
export function lastActivityOf(
  sent: SentTwice,
  repeated: readonly Change[],
  all: readonly Pick<SentTwice, 'result'>[],
): readonly Allowance[] {
  const stamps = stampsIn(sent.first);
  const isWrittenApart = (stamp: Change): boolean => {
    const work = sent.first.filter((change) => change.source === stamp.source && !stamps.includes(change));
    const writes = sent.result.messages.filter((message) => message.commits && message.writes.has(stamp.source));
    return writes.some(({ text }) => work.length === 0 || (isNamedIn(text, stamp) && !work.some((change) => isNamedIn(text, change))));
  };
  return stamps
    .filter((stamp) => stampsIn(repeated).some(({ path }) => path === stamp.path) && isPresent(stamp, sent))
    .filter((stamp) => isWrittenApart(stamp) && !isInCondition(stamp, all))
    .map(({ path }) => ({ path, why: `every ${sent.request.name} sets it to the present, and no condition names it`, coversReads: true }));
}

export const attempts: Tolerance = {
  id: 'attempts',
  allows(_state, { hasAttempts }, { comparer, baselines }) {
    if (hasAttempts !== true) return [];
    const names = baselines.flatMap(({ serial }) => serial.sent.map(({ name }) => name));
    return recordsOf(comparer.rules).filter(({ requests }) => requests?.some((name) => names.includes(name)) ?? true);
  },
};
