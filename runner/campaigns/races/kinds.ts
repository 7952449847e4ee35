/** Names the kind of bug behind an objection, from what the held request reads before the hold and writes after it. */
import type { Comparer } from '../../../src/races/comparer.js';
import type { Objection } from '../../../src/races/judge.js';
import { type Fact, isOverlapping } from '../../../src/races/plan.js';
import { jobStateOf } from '../../../src/races/queues.js';
import { kindOf } from '../../../src/races/sources.js';
import { isConflict, isRejected } from '../../../src/races/statuses.js';
import type { Experiment } from './experiments.js';
import { joined, type Profile, type Touch } from './profile.js';

/** With the usual remedy of each. */
const KINDS = {
  'lost update':
    'Compute the new value in the store (set n = n + $1, INCRBY), lock the row when it is read (select ... for update), or write only if a version is unchanged.',
  'check then insert':
    'Add a unique index and handle its violation, or use insert ... on conflict. A check before the insert cannot see a concurrent one.',
  'check then update':
    'Put the condition into the update (update ... where stock > 0) and check the row count, or lock the row when it is read (select ... for update).',
  'write skew':
    'Add a unique or exclusion constraint, lock a row that both requests need, or use serializable isolation and retry on SQLSTATE 40001.',
  'repeated call':
    "Send an idempotency key (in a mail, a Message-ID) that is the same for every attempt, or claim the work in the database before the call. If the call only reads, add it to 'ignore'.",
  'missing call': 'Record the call in the same transaction as the data, and send it from there until it succeeds (an outbox).',
  'stale cache':
    'Fill the cache only if the version is unchanged, or let entries expire soon. A slow read can put an old value back after an invalidation.',
  'race in the app': 'Do not await between reading and writing shared memory or a file, or queue the requests that use it.',
  'race within a statement':
    'A statement, function or trigger cannot see the uncommitted rows of another transaction. Add a unique or exclusion constraint, or take a lock before it reads.',
  'lock released by another':
    'Release a lock only in the request that has taken it, and not in a finally block that a rejected request reaches too.',
  race: 'Make the steps of the first request atomic with a transaction or a lock.',
  'partial write': 'Put all writes of the request into one transaction. Take an idempotency key in that same transaction.',
  'unsafe recovery':
    'A job that is interrupted runs again from its start. Record its id under a unique index, in the same transaction as its work.',
  'failed job': 'Let the queue retry the job (attempts in BullMQ, retryLimit in pg-boss), and make it safe to repeat.',
  'lock left behind':
    'Release the lock on every path, including an error and a client that disconnects. A lock outside the process needs a TTL of seconds or minutes, set by the command that takes it.',
  'work lost after the response':
    'Store the work, or a job for it, before the response is sent. Remove a job only after its work, or in the same transaction.',
  'no response': 'Look for a lock that is never released, or a request that takes a second connection from the pool while it holds one.',
  crash: 'Handle the error. One request should not end the process.',
  'repeated despite its idempotency key':
    'Store the key under a unique index in the same transaction as the work, and respond with the stored result.',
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
  'half done until retried': 'This is harmless if every client retries. Otherwise use one transaction, or a job that completes the work.',
  'failing retry': 'Recognize work that is done already, and respond as to any repeated request. This client takes it for failed.',
  'key that never expires':
    'Write the key and set its TTL in one MULTI or one Lua script. A rate limit that never resets locks its client out.',
} as const;

export type Kind = keyof typeof KINDS;

/** In place of the remedies that need SQL. */
const IN_REDIS: Partial<Record<Kind, string>> = {
  'lost update': 'Let Redis compute the new value (INCRBY, HINCRBY, RPUSH), or read and write in one Lua script.',
  'check then insert': 'Write with SET NX, HSETNX or SADD and check the reply, or check and write in one Lua script.',
  'check then update': 'Change the value first (DECRBY, GETDEL) and check the reply, or check and write in one Lua script.',
  'write skew': 'Check and write in one Lua script.',
  race: 'Run the commands of the first request in one MULTI or one Lua script.',
  'partial write': 'Run all writes of the request in one MULTI or one Lua script.',
};

const LOCKS_OR_ENDS = /\bfor\s+(?:no key\s+)?update\b|^(?:commit|rollback)\b/i;

const ACROSS_STORES =
  'PostgreSQL and Redis share no transaction. Keep what decides in one of them, and use the other as a cache or write it from a job that retries.';
const WITH_CALL =
  'A call to another service cannot join a transaction. Store all data and a record of the call in one step, and send the call from there with an idempotency key until it succeeds (an outbox).';

const AFTER_REJECTION =
  "A rejected request must leave nothing behind, so take the lock before the first write. If what differs only counts attempts, as a rate limit does, add it to 'ignore'.";

export function remedyOf({ kind, culprit, hasRejection }: Omit<Diagnosis, 'sources'>): string {
  if (hasRejection === true) return AFTER_REJECTION;
  const protocolsOf = (isPicked: (touch: Touch) => boolean): readonly string[] =>
    culprit.touches.filter(isPicked).map(({ message }) => message.protocol);
  const written = protocolsOf(({ message }) => message.isWrite);
  if (kind === 'partial write' && written.includes('call')) return WITH_CALL;
  if (kind === 'partial write' && written.includes('sql') && written.includes('redis')) return ACROSS_STORES;
  // The gap is in the store in which it reads what it also writes.
  const gaps = protocolsOf(
    ({ message, reads }) => !message.isWrite && !LOCKS_OR_ENDS.test(message.text) && [...reads].some((one) => culprit.writes.has(one)),
  );
  const stores = gaps.length > 0 && kind !== 'partial write' ? gaps : written;
  return (stores.includes('redis') && !stores.includes('sql') ? IN_REDIS[kind] : undefined) ?? KINDS[kind];
}

export interface Diagnosis {
  readonly kind: Kind;
  /** The request whose code has the gap. */
  readonly culprit: Profile;
  /** Where the state differs from the nearest serial one. */
  readonly sources: readonly string[];
  /** Whether all requests but one got a conflict, so that the difference comes from a rejected one. */
  readonly hasRejection?: boolean;
}

const countIn = (facts: readonly Fact[], source: string): number => facts.filter(([one]) => one === source).length;

/** The kind if the gap is in `held`, which has sent so many messages before `other` writes. `race` if it has read nothing that matters. */
function ofGap(
  held: Profile,
  other: Profile,
  sent: number | undefined,
  { outcome, expected }: Objection,
  sources: readonly string[],
): Kind {
  const serial = expected.flatMap(({ outcomes }) => outcomes);
  const hasMore = (source: string): boolean => serial.every(({ state }) => countIn(outcome.state, source) > countIn(state, source));
  const stored = sources.filter((source) => ['table', 'redis'].includes(kindOf(source)));
  if (sources.some((source) => kindOf(source) === 'call' && hasMore(source))) return 'repeated call';
  const hasCache = held.usesCacheInMemory || held.touches.some(({ message }) => message.protocol === 'redis');
  if (stored.length === 0 && sources.length > 0)
    return sources.every((one) => kindOf(one) === 'read') && hasCache ? 'stale cache' : 'race in the app';
  const checks = held.touches
    .slice(0, sent)
    .filter(({ message: { isWrite, text } }) => (isWrite ? /\bselect\b/i.test(text) : !LOCKS_OR_ENDS.test(text)));
  const contested = [...joined(checks).reads].filter((source) => other.writes.has(source));
  if (contested.length === 0) return held.touches.length === 0 ? 'race in the app' : 'race';
  const written = contested.filter((source) => held.writes.has(source));
  const passes = (results: typeof outcome.results): number => results.filter((one) => !isRejected(one)).length;
  const passedCheck = serial.every(({ results }) => passes(outcome.results) > passes(results));
  const isInserted = written.some((source) => stored.includes(source) && hasMore(source));
  const hasSnapshot = held.touches.some(({ message }) => /repeatable read/i.test(message.text));
  if (written.length === 0 || (hasSnapshot && (isInserted || passedCheck))) return 'write skew';
  if (isInserted) return 'check then insert';
  return passedCheck ? 'check then update' : 'lost update';
}

/** The gap is in the held request, unless that only holds a lock while the other reads too early. */
function ofRace({ trial, profiles }: Experiment, objection: Objection, sources: readonly string[]): Pick<Diagnosis, 'kind' | 'culprit'> {
  const [held, other] = profiles as readonly [Profile, Profile];
  const { holdAt } = trial.sent[0] ?? {};
  const at = held.touches.findIndex(({ message }) => message.signature === holdAt?.signature && message.occurrence === holdAt.occurrence);
  const kind = ofGap(held, other, at === -1 ? undefined : at + 1, objection, sources);
  const reverse = kind === 'race' ? ofGap(other, held, undefined, objection, sources) : 'race';
  if (reverse !== 'race') return { kind: reverse, culprit: other };
  return { kind: kind === 'race' && isOverlapping(trial.sent) ? 'race within a statement' : kind, culprit: held };
}

function readsOnlyBeforeWriting({ touches }: Profile): boolean {
  const write = touches.findIndex(({ message }) => message.isWrite);
  const read = touches.findLastIndex(({ message, reads }) => !message.isWrite && reads.size > 0 && !LOCKS_OR_ENDS.test(message.text));
  return read !== -1 && read < write;
}

/** Whether a request was rejected while the first was held, and its repetition then succeeded. */
function isUnlockedIn({ trial: { sent } }: Experiment, { outcome: { results } }: Objection): boolean {
  const [first, second, third] = results;
  if (
    first === undefined ||
    second === undefined ||
    second.name !== third?.name ||
    sent[0]?.holdAt === undefined ||
    sent[1]?.holdAt !== undefined
  )
    return false;
  return first.status < 400 && isConflict(second) && third.status < 400;
}

export function diagnose(experiment: Experiment, objection: Objection, comparer: Comparer): Diagnosis {
  const { problem, outcome, expected } = objection;
  const { journals } = comparer.rules;
  const isRace = experiment.trial.kind === 'concurrent';
  const differences = expected.flatMap(({ outcomes }) =>
    outcomes.map(({ state }) => comparer.differing(outcome.state, state).filter((one) => isRace || !journals.includes(one))),
  );
  const sources = objection.sources ?? differences.toSorted((a, b) => a.length - b.length)[0] ?? [];
  const [held, ...others] = experiment.profiles as readonly [Profile, ...Profile[]];
  const hasRejection = objection.withoutRejected?.some(({ serial }) => serial.sent.length < 2) === true;
  if (problem === 'state' && isUnlockedIn(experiment, objection))
    return { kind: 'lock released by another', culprit: others[0] ?? held, sources };
  if (problem === 'state' || problem === 'status') return { ...ofRace(experiment, objection, sources), sources, hasRejection };
  const calls = sources.filter((source) => kindOf(source) === 'call');
  const [once] = expected[0]?.outcomes ?? [];
  const hasMoreCalls = calls.some((source) => countIn(outcome.state, source) > countIn(once?.state ?? [], source));
  const ofCalls: Kind = hasMoreCalls ? 'repeated call' : 'missing call';
  const kinds: Readonly<Record<typeof problem, () => Kind>> = {
    'no-response': () => 'no response',
    'half-done'() {
      if (outcome.state.some((fact) => jobStateOf(fact) === 'failed' && sources.includes(fact[0]))) return 'failed job';
      return 'recoveryMs' in experiment.trial ? 'unsafe recovery' : 'partial write';
    },
    'lost-after-response': () => 'work lost after the response',
    retry: () => (calls.length > 0 ? ofCalls : 'partial write'),
    'retry-blocked': () => 'lock left behind',
    'retry-fails': () => 'failing retry',
    repeated: () => 'repeated despite its idempotency key',
    body() {
      if (held.writes.size === 0) return 'inconsistent read';
      if (others.every(({ writes }) => writes.size === 0)) return 'visible intermediate state';
      return outcome.results.some(isRejected) ? 'different response' : 'overwritten value';
    },
    bodies: () => (experiment.profiles.every(readsOnlyBeforeWriting) ? 'stale check' : 'read after the write'),
    recorded: () => 'write after a rejection',
    rejected: () => 'unhandled conflict',
    'repaired-by-retry': () => 'half done until retried',
    'lost-ttl': () => 'key that never expires',
  };
  return { kind: kinds[problem](), culprit: held, sources };
}
