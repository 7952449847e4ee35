/** Names the kind of bug behind a race, from what the held request reads before the hold and writes after it. */
import { joined } from '../../access.js';
import { factsIn } from '../../facts.js';
import { isConflict, isRejected } from '../../judge/statuses.js';
import type { Message, Outcome } from '../../observation.js';
import { isWriter, type Profile } from '../../profile.js';
import { isKept, isRead, kindOf } from '../../sources.js';
import { isOutgoing } from '../../stores/lookup.js';
import { isNamed, type Trial } from '../../trial.js';
import type { Diagnosis, Objection } from '../planned-trial.js';
import { FOR_NO_RESPONSE, FOR_OUTSIDE_WRITE, FOR_REPEATED_CALL, lacksTransaction, remedyInStore, storesOf } from '../remedies.js';
import { RACE_PROBLEMS } from './assess.js';
import { isPlainRead, type Race } from './pairs.js';
import { isHeldWithin, isOverlapping } from './play.js';
import { type GapKind, refinedKind, writesBack } from './refine.js';

const REMEDIES = {
  'deleted twice':
    'The data is right, so this is harmless unless a client acts on the status. If only one may succeed, put the condition into the write, and respond with 404 if that changes nothing.',
  'lost update':
    'Compute the new value in the store (set n = n + $1, INCRBY), lock the row when it is read (select ... for update), or write only if a version is unchanged.',
  'check then insert':
    'Add a unique index and handle its violation, or use insert ... on conflict. A check before the insert cannot see a concurrent one. If it counts rows, first lock a row that both requests need (select ... for update).',
  'check then update':
    'Put the condition into the update (update ... where stock > 0) and check the row count, or lock the row when it is read (select ... for update).',
  'write skew':
    'Add a unique or exclusion constraint, lock a row that both requests need, or use serializable isolation and retry on SQLSTATE 40001.',
  'write outside the transaction': FOR_OUTSIDE_WRITE,
  'stale cache':
    'Fill the cache only if the version is unchanged, or let entries expire soon. A slow read can put an old value back after an invalidation.',
  'race in the app': 'Do not await between reading and writing shared memory or a file, or queue the requests that use it.',
  'race within a statement':
    'A statement, query string, function or trigger cannot see the uncommitted rows of another transaction. Add a unique or exclusion constraint, or take a lock before it reads.',
  'lock released by another':
    'Release a lock only in the request that has taken it, and not in a finally block that a rejected request reaches too.',
  race: 'Put the writes of the first request into one transaction, so that the other one sees all of them or none.',
  'pipeline that is not atomic': 'Other clients can run between the commands of a pipeline. Send them in one MULTI or one Lua script.',
  'overwritten value':
    'Write only if there is no value yet (coalesce, SET NX, insert ... on conflict do nothing), and respond with what is stored.',
  'different response': 'The state and the statuses are those of a serial order. This is harmless unless clients depend on the body.',
  'inconsistent read': 'Read everything in one statement, or in one transaction with repeatable read.',
  'visible intermediate state': 'Put all writes of the first request into one transaction.',
  'read after the write':
    'This is harmless if the value is only displayed. If it must be unique, take it from the write itself (returning).',
  'stale check':
    'Each request responded as if it had come first. If only one may succeed, as with a booking, this is a bug: put the condition into the write (update ... where, SET NX) and check its result.',
  'unhandled conflict':
    'Retry the transaction, or respond with 409, when the database reports a deadlock, a serialization failure or a duplicate key.',
  'write after a rejection': "This is harmless if the data only records the rejection, as a metric does. Then add it to 'ignore'.",
  'repeated call': FOR_REPEATED_CALL,
  'no response': FOR_NO_RESPONSE,
} as const;

const AFTER_REJECTION =
  "A rejected request must leave nothing behind, so take the lock before the first write. If what differs only counts attempts, as a rate limit does, add it to 'ignore'.";

const FOR_WRITTEN_BACK =
  'Write only the fields that the request changes. Writing back the others, as they were read, undoes a concurrent update of them.';

type Kind = keyof typeof REMEDIES;

const isGapKind = (kind: Kind): kind is GapKind => ['lost update', 'check then insert', 'check then update', 'write skew'].includes(kind);

interface Gap {
  readonly kind: Kind;
  readonly culprit: Profile;
}

/** How the outcome differs from all serial ones. */
interface Evidence {
  readonly sources: readonly string[];
  /** Those of them that have more items. */
  readonly grown: readonly string[];
  readonly hasMoreSuccesses: boolean;
}

function evidenceOf({ outcome, expected }: Objection, sources: readonly string[]): Evidence {
  const serials = expected.flatMap(({ outcomes }) => outcomes);
  const exceeds = (count: (one: Outcome) => number): boolean => serials.every((serial) => count(outcome) > count(serial));
  return {
    sources,
    grown: sources.filter((source) => exceeds(({ state }) => factsIn(state, source).length)),
    hasMoreSuccesses: exceeds(({ results }) => results.filter((one) => !isRejected(one)).length),
  };
}

/** Rows that are there twice are no lost update, even if the check has read another table. */
function isOnlyDuplicated({ touches }: Profile, { sources, grown }: Evidence): boolean {
  const inserted = joined(touches.filter(({ verb }) => verb === 'insert')).writes;
  return grown.length > 0 && sources.filter(isKept).every((source) => grown.includes(source) && inserted.has(source));
}

/** What it writes without the session of a transaction, while that is open. */
function writtenBeside({ result: { messages } }: Profile): ReadonlySet<string> {
  const isBeside = ({ session }: Message, at: number): boolean => {
    const edge = messages.slice(0, at).findLast(({ transaction }) => transaction !== undefined);
    return session === undefined && edge?.transaction === 'begin' && edge.session !== undefined;
  };
  return joined(messages.filter(isBeside)).writes;
}

/** An upsert in a transaction of MongoDB searches a snapshot, and its insert is not seen before the commit. */
const isCheck = (message: Message): boolean =>
  isPlainRead(message) || message.hasQuery === true || (message.hasGapWithin === true && message.session !== undefined);

/** The kind if the gap is in `held`, which has sent `earlier` before `other` writes. `race` if it has read nothing that matters. */
function kindOfGap(held: Profile, earlier: readonly Message[], other: Profile, { sources, grown, hasMoreSuccesses }: Evidence): Kind {
  if (grown.some(isOutgoing)) return 'repeated call';
  if (sources.length > 0 && !sources.some((source) => kindOf(source) === 'stored')) {
    const mayCache = held.usesCacheInMemory || held.touches.some(({ keys }) => keys.length > 0);
    return sources.every(isRead) && mayCache ? 'stale cache' : 'race in the app';
  }

  const checks = earlier.filter(isCheck);
  const contested = [...joined(checks).reads].filter((source) => other.writes.has(source));
  if (contested.length === 0) return held.touches.length === 0 ? 'race in the app' : 'race';

  const written = contested.filter((source) => held.writes.has(source));
  const isInserted = written.some((source) => grown.includes(source));
  const hasSnapshot = held.touches.some(({ takesSnapshot }) => takesSnapshot === true);
  if (written.length === 0 || (hasSnapshot && (isInserted || hasMoreSuccesses))) return 'write skew';
  if (isInserted) return 'check then insert';
  return hasMoreSuccesses ? 'check then update' : 'lost update';
}

/** The gap is in the held request, unless that only holds a lock while the other reads too early. */
function gapOf({ trial, profiles }: Race, evidence: Evidence): Gap {
  const [held, other] = profiles as readonly [Profile, Profile];
  const holdAt = held.touches.findIndex((message) => isNamed(message, trial.sent[0]?.holdAt));
  const kind = kindOfGap(held, holdAt === -1 ? held.touches : held.touches.slice(0, holdAt + 1), other, evidence);
  if (kind !== 'race') return { kind, culprit: held };

  const reverse = kindOfGap(other, other.touches, held, evidence);
  if (reverse !== 'race') return { kind: reverse, culprit: other };
  // The upserts of MongoDB overlap even without a hold.
  const upserted = joined(
    held.touches.filter(({ hasGapWithin, collections }) => hasGapWithin === true && collections !== undefined),
  ).writes;
  const isWithin = isOverlapping(trial.sent) || isHeldWithin(trial.sent) || evidence.grown.some((source) => upserted.has(source));
  return { kind: isWithin ? 'race within a statement' : 'race', culprit: held };
}

/** A request that has waited for a lock of the held one writes last. If it has read before that wait, the gap may be its own. */
function waitingWithGap({ trial, profiles }: Race, { results }: Outcome, evidence: Evidence): Profile | undefined {
  const [held, other] = profiles as readonly [Profile, Profile];
  const hasWaited = (results[1]?.durationMs ?? 0) >= trial.holdMs;
  return hasWaited && kindOfGap(other, other.touches, held, evidence) === 'lost update' ? other : undefined;
}

/** Whether a request was rejected while the first was held, and its repetition then succeeded. */
function isUnlocked({ sent }: Trial, { results: [first, second, third] }: Outcome): boolean {
  if (first === undefined || second === undefined || second.name !== third?.name) return false;
  const isOnlyFirstHeld = sent[0]?.holdAt !== undefined && sent[1]?.holdAt === undefined;
  return isOnlyFirstHeld && first.status < 400 && isConflict(second) && third.status < 400;
}

function readsOnlyBeforeWriting({ touches }: Profile): boolean {
  const firstWrite = touches.findIndex(({ isWrite }) => isWrite);
  const lastRead = touches.findLastIndex((message) => isPlainRead(message) && message.reads.size > 0);
  return lastRead !== -1 && lastRead < firstWrite;
}

function kindOfResponses(profiles: readonly Profile[], { problem, outcome }: Objection): Kind {
  if (problem === RACE_PROBLEMS.noResponse) return 'no response';
  if (problem === RACE_PROBLEMS.recorded) return 'write after a rejection';
  if (problem === RACE_PROBLEMS.rejected) return 'unhandled conflict';
  if (problem === RACE_PROBLEMS.bodies) return profiles.every(readsOnlyBeforeWriting) ? 'stale check' : 'read after the write';
  const [heldWrites, ...othersWrite] = profiles.map(isWriter);
  if (heldWrites === false) return 'inconsistent read';
  if (!othersWrite.includes(true)) return 'visible intermediate state';
  return outcome.results.some(isRejected) ? 'different response' : 'overwritten value';
}

/** Whether the request does what the remedy of this kind tells it to change. */
function fitsRemedy({ kind, culprit }: Gap, sources: readonly string[]): boolean {
  const { touches } = culprit;
  const isReading = (message: Message): boolean => isPlainRead(message) && message.reads.size > 0;
  const reads = touches.filter(isReading);
  switch (kind) {
    case 'race':
    case 'visible intermediate state':
      return lacksTransaction(culprit, sources);
    case 'inconsistent read': {
      const hasSnapshot = touches.some(({ takesSnapshot }) => takesSnapshot === true);
      return reads.length > 1 && reads.every(({ protocol }) => protocol === reads[0]?.protocol) && !hasSnapshot;
    }
    case 'read after the write':
      return touches.slice(0, touches.findLastIndex(isReading) + 1).some(({ isWrite }) => isWrite);
    case 'overwritten value':
    case 'stale check':
      return storesOf(touches).length > 0;
    default:
      return true;
  }
}

function withRemedy({ kind, culprit }: Gap, sources: readonly string[] = []): Diagnosis {
  if (!fitsRemedy({ kind, culprit }, sources)) return { kind, culprit, remedy: '' };
  // The gap is in the store in which it reads what it also writes.
  const checks = culprit.touches.filter((message) => isPlainRead(message) && [...message.reads].some((one) => culprit.writes.has(one)));
  const writes = culprit.touches.filter(({ isWrite }) => isWrite);
  const inGap = [checks, writes].find(({ length }) => length > 0) ?? culprit.touches;
  return { kind, culprit, remedy: remedyInStore(kind, inGap, REMEDIES[kind]) };
}

function refined(gap: Gap, race: Race, objection: Objection, { grown, sources }: Evidence): Diagnosis {
  if (!isGapKind(gap.kind)) return withRemedy(gap, sources);
  const { culprit } = gap;
  const partner = race.profiles[culprit === race.profiles[0] ? 1 : 0] as Profile;
  const kind = refinedKind(gap.kind, race, objection, { culprit, partner, grown });
  if (kind !== gap.kind) return { ...withRemedy({ kind, culprit }), group: gap.kind, refines: gap.kind };
  return kind === 'lost update' && writesBack(culprit, partner) ? { ...gap, remedy: FOR_WRITTEN_BACK } : withRemedy(gap);
}

export function diagnoseRace(race: Race, objection: Objection, sources: readonly string[]): Diagnosis {
  const { problem, outcome, withoutRejected = [] } = objection;
  const [held, other] = race.profiles as readonly [Profile, Profile];
  const isInPipeline = held.touches.some((message) => !message.isStep && isNamed(message, race.trial.sent[0]?.holdAt));
  if (isInPipeline) return withRemedy({ kind: 'pipeline that is not atomic', culprit: held });
  if (problem === RACE_PROBLEMS.deletedTwice) {
    const { kind, culprit } = gapOf(race, evidenceOf(objection, sources));
    return { ...withRemedy({ kind: 'deleted twice', culprit }), refines: kind };
  }
  if (problem !== RACE_PROBLEMS.state && problem !== RACE_PROBLEMS.status)
    return withRemedy({ kind: kindOfResponses(race.profiles, objection), culprit: held });
  if (problem === RACE_PROBLEMS.state && isUnlocked(race.trial, outcome))
    return withRemedy({ kind: 'lock released by another', culprit: other });

  const forgetful = race.profiles.find((profile) => sources.some((source) => writtenBeside(profile).has(source)));
  if (forgetful !== undefined) return withRemedy({ kind: 'write outside the transaction', culprit: forgetful });

  const evidence = evidenceOf(objection, sources);
  const gap = gapOf(race, evidence);
  if (gap.kind === 'lost update' && isOnlyDuplicated(gap.culprit, evidence))
    return { ...refined({ ...gap, kind: 'check then insert' }, race, objection, evidence), group: gap.kind };
  // If all requests but one got a conflict, the difference comes from a rejected one.
  const isLeftByRejected = withoutRejected.some(({ serial }) => serial.sent.length < 2);
  if (isLeftByRejected) return { ...gap, remedy: AFTER_REJECTION };
  return { ...refined(gap, race, objection, evidence), alternative: waitingWithGap(race, outcome, evidence) };
}
