/** Sorted sets. */
import { Arguments, float, syntaxError } from '../arguments.js';
import { type Call, command, type Commands, type WAITING } from '../command.js';
import { type Keyspace, SORTED_SET } from '../keyspace.js';
import { formatDouble, type Reply, ReplyError } from '../reply.js';
import { SortedSet } from '../sorted-set.js';
import { isPacked } from '../hash-order.js';
import { scanElements } from './keys.js';
import { between, type Sequence, timeoutOf } from './lists.js';

const EMPTY = new SortedSet();
const setOf = (db: Keyspace, key: string): SortedSet => db.get(key, SORTED_SET) ?? EMPTY;

const ADD_OPTIONS = ['NX', 'XX', 'GT', 'LT', 'CH', 'INCR'] as const;

function add({ args, db }: Call): Reply {
  const key = args.next();
  const options = new Set<(typeof ADD_OPTIONS)[number]>();
  for (let option = args.option(...ADD_OPTIONS); option !== undefined; option = args.option(...ADD_OPTIONS)) options.add(option);
  const has = (option: (typeof ADD_OPTIONS)[number]): boolean => options.has(option);
  if (args.left === 0 || args.left % 2 === 1) throw syntaxError();
  if (has('NX') && has('XX')) throw new ReplyError('ERR XX and NX options at the same time are not compatible');
  if ((has('GT') && has('LT')) || (has('NX') && (has('GT') || has('LT')))) {
    throw new ReplyError('ERR GT, LT, and/or NX options at the same time are not compatible');
  }
  if (has('INCR') && args.left > 2) throw new ReplyError('ERR INCR option supports a single increment-element pair');
  const pairs: [number, string][] = [];
  while (args.left > 0) pairs.push([args.float(), args.next()]);
  const set = db.get(key, SORTED_SET) ?? new SortedSet();
  let [created, updated, last]: [number, number, Reply] = [0, 0, null];
  for (const [given, member] of pairs) {
    const current = set.score(member);
    const score = has('INCR') ? given + (current ?? 0) : given;
    if (Number.isNaN(score) && !has('NX')) throw new ReplyError('ERR resulting score is not a number (NaN)');
    const isRefused = current === undefined ? has('XX') : has('NX') || (has('GT') && score <= current) || (has('LT') && score >= current);
    if (isRefused) continue;
    if (current === undefined) created++;
    else if (current !== score) updated++;
    if (current !== score) set.set(member, score);
    last = { double: score };
  }
  if (created + updated > 0) db.edited(key, set, has('INCR') ? 'zincr' : 'zadd');
  if (has('INCR')) return last;
  return has('CH') ? created + updated : created;
}

type Members = Sequence<string>;
type Select = (set: SortedSet) => Members;
type By = 'SCORE' | 'LEX';

/** The members from one rank up to another. Only those that a command then takes are copied. */
function ranks(set: SortedSet, first = 0, end = set.size): Members {
  return { length: Math.max(0, end - first), slice: (from, to) => set.slice(first + from, Math.min(first + to, end)) };
}

function reversed(members: Members): Members {
  const { length } = members;
  return { length, slice: (from, to) => members.slice(Math.max(0, length - to), Math.max(0, length - from)).toReversed() };
}

function scoreBound(text: string): { readonly score: number; readonly isOpen: boolean } {
  const isOpen = text.startsWith('(');
  const score = float(isOpen ? text.slice(1) : text);
  if (score === undefined) throw new ReplyError('ERR min or max is not a float');
  return { score, isOpen };
}

function byScore(min: string, max: string): Select {
  const low = scoreBound(min);
  const high = scoreBound(max);
  return (set) => {
    const first = set.countWhile(({ score }) => (low.isOpen ? score <= low.score : score < low.score));
    const end = set.countWhile(({ score }) => (high.isOpen ? score < high.score : score <= high.score));
    return ranks(set, first, end);
  };
}

/** Compares a member with a bound such as `[a`, `(a`, `-` or `+`. */
function lexicalBound(text: string, isMin: boolean): (member: string) => boolean {
  if (text === '-') return () => isMin;
  if (text === '+') return () => !isMin;
  const bound = text.slice(1);
  if (!/^[[(]/.test(text)) throw new ReplyError('ERR min or max not valid string range item');
  return (member) => (member === bound ? text.startsWith('[') : member > bound === isMin);
}

/** Members with different scores are not in the order of their bytes, so this reads all of them. */
function byLex(min: string, max: string): Select {
  const [low, high] = [lexicalBound(min, true), lexicalBound(max, false)];
  return (set) => set.members.filter((member) => low(member) && high(member));
}

const within = (by: By, min: string, max: string): Select => (by === 'SCORE' ? byScore(min, max) : byLex(min, max));

const scored = (set: SortedSet, members: readonly string[]): Reply => ({
  kind: 'pairs',
  entries: members.map((member) => [member, { double: set.score(member) ?? 0 }]),
});

interface RangeOptions {
  readonly by?: By | undefined;
  readonly isReversed?: boolean;
  /** Whether the options of ZRANGE are allowed too. */
  readonly isGeneral?: boolean;
}

function range({ args, db }: Call, { by: givenBy, isReversed: givenReversed = false, isGeneral = false }: RangeOptions): Reply {
  const [key, start, end] = [args.next(), args.next(), args.next()];
  let [by, isReversed, hasScores, limit]: [By | undefined, boolean, boolean, readonly [number, number] | undefined] = [
    givenBy,
    givenReversed,
    false,
    undefined,
  ];
  while (args.left > 0) {
    const option = args.option('WITHSCORES', 'LIMIT') ?? (isGeneral ? args.option('BYSCORE', 'BYLEX', 'REV') : undefined);
    if (option === undefined) throw syntaxError();
    if (option === 'WITHSCORES') hasScores = true;
    else if (option === 'LIMIT') limit = [args.integer(), args.integer()];
    else if (option === 'REV') isReversed = true;
    else by = option === 'BYLEX' ? 'LEX' : 'SCORE';
  }
  if (limit !== undefined && by === undefined) {
    throw new ReplyError('ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX');
  }
  if (hasScores && by === 'LEX') throw new ReplyError('ERR syntax error, WITHSCORES not supported in combination with BYLEX');
  let members: readonly string[];
  if (by === undefined) {
    const [first, last] = [start, end].map((text) => integerOf(text));
    const all = ranks(setOf(db, key));
    members = between(isReversed ? reversed(all) : all, first ?? 0, last ?? 0);
  } else {
    const select = isReversed ? within(by, end, start) : within(by, start, end);
    const found = select(setOf(db, key));
    const [offset, count] = limit ?? [0, -1];
    const ordered = isReversed ? reversed(found) : found;
    members = offset < 0 ? [] : ordered.slice(offset, count < 0 ? found.length : offset + count);
  }
  return hasScores ? scored(setOf(db, key), members) : members;
}

function integerOf(text: string): number {
  if (!/^-?\d+$/.test(text)) throw new ReplyError('ERR value is not an integer or out of range');
  return Number(text);
}

const count =
  (by: By) =>
  ({ args, db }: Call): Reply => {
    const key = args.next();
    const select = within(by, args.next(), args.next());
    return select(setOf(db, key)).length;
  };

const removeMembers = (db: Keyspace, key: string, members: readonly string[]): number =>
  db.resize(key, SORTED_SET, (set) => members.filter((member) => set.delete(member)).length);

const removeRange =
  (by: By) =>
  ({ args, db }: Call): Reply => {
    const key = args.next();
    const select = within(by, args.next(), args.next());
    const found = select(setOf(db, key));
    return removeMembers(db, key, found.slice(0, found.length));
  };

const rank =
  (isReversed: boolean) =>
  ({ args, db }: Call): Reply => {
    const set = setOf(db, args.next());
    const found = set.rank(args.next());
    if (found === undefined) return null;
    return isReversed ? set.size - 1 - found : found;
  };

/** Takes the members with the lowest or highest scores. */
function take(db: Keyspace, key: string, end: 'MIN' | 'MAX', amount: number): [string, { double: number }][] {
  const set = setOf(db, key);
  const ordered = end === 'MIN' ? ranks(set) : reversed(ranks(set));
  const taken = ordered.slice(0, amount).map((member): [string, { double: number }] => [member, { double: set.score(member) ?? 0 }]);
  removeMembers(
    db,
    key,
    taken.map(([member]) => member),
  );
  return taken;
}

const pop =
  (end: 'MIN' | 'MAX') =>
  ({ args, db }: Call): Reply => {
    const key = args.next();
    if (args.left === 0) return take(db, key, end, 1).flat();
    const amount = args.count();
    args.end();
    return { kind: 'pairs', entries: take(db, key, end, amount) };
  };

const blockingPop =
  (end: 'MIN' | 'MAX') =>
  ({ args, db, waitFor }: Call): Reply | typeof WAITING => {
    const keys = args.take(args.left - 1);
    return waitFor(keys, timeoutOf(args.next()), () => {
      const key = keys.find((one) => setOf(db, one).size > 0);
      return key === undefined ? undefined : [key, ...take(db, key, end, 1).flat()];
    });
  };

/** Infinities of both signs add up to 0, as do other sums and products without a value. */
const orZero = (value: number): number => (Number.isNaN(value) ? 0 : value);

const AGGREGATES = { SUM: (a: number, b: number) => orZero(a + b), MIN: Math.min, MAX: Math.max } as const;

/** ZUNIONSTORE and ZINTERSTORE. Members of plain sets count with a score of 1. */
const store =
  (name: string, isIntersection: boolean) =>
  ({ args, db }: Call): Reply => {
    const target = args.next();
    const amount = args.integer();
    if (amount < 1) throw new ReplyError(`ERR at least 1 input key is needed for '${name}' command`);
    const sources = args.take(amount).map((key) => {
      const value = db.any(key);
      return value instanceof Set ? new Map([...value].map((member) => [member, 1])) : scoresOf(setOf(db, key));
    });
    let weights = sources.map(() => 1);
    let aggregate: keyof typeof AGGREGATES = 'SUM';
    while (args.left > 0) {
      const option = args.option('WEIGHTS', 'AGGREGATE');
      if (option === undefined) throw syntaxError();
      if (option === 'WEIGHTS') weights = sources.map(() => args.float('ERR weight value is not a float'));
      else {
        const chosen = args.option('SUM', 'MIN', 'MAX');
        if (chosen === undefined) throw syntaxError();
        aggregate = chosen;
      }
    }
    const result = new Map<string, number>();
    for (const [index, source] of sources.entries()) {
      for (const [member, score] of source) {
        if (isIntersection && sources.some((other) => !other.has(member))) continue;
        const weighted = orZero(score * (weights[index] ?? 1));
        const current = result.get(member);
        result.set(member, current === undefined ? weighted : AGGREGATES[aggregate](current, weighted));
      }
    }
    const stored = new SortedSet();
    for (const [member, score] of result) stored.set(member, score);
    db.set(target, stored);
    return result.size;
  };

const scoresOf = (set: SortedSet): ReadonlyMap<string, number> => new Map(set.members.map((member) => [member, set.score(member) ?? 0]));

export const sortedSets: Commands = {
  ZADD: command(-4, add),
  ZINCRBY: command(4, (call) =>
    add({ ...call, args: new Arguments([call.args.next(), 'INCR', String(call.args.float()), call.args.next()]) }),
  ),
  ZREM: command(-3, ({ args, db }) => removeMembers(db, args.next(), args.rest())),
  ZCARD: command(2, ({ args, db }) => setOf(db, args.next()).size),
  ZSCORE: command(3, ({ args, db }) => {
    const score = setOf(db, args.next()).score(args.next());
    return score === undefined ? null : { double: score };
  }),
  ZMSCORE: command(-3, ({ args, db }) => {
    const set = setOf(db, args.next());
    return args.rest().map((member) => {
      const score = set.score(member);
      return score === undefined ? null : { double: score };
    });
  }),
  ZRANK: command(3, rank(false)),
  ZREVRANK: command(3, rank(true)),
  ZCOUNT: command(4, count('SCORE')),
  ZLEXCOUNT: command(4, count('LEX')),
  ZRANGE: command(-4, (call) => range(call, { isGeneral: true })),
  ZREVRANGE: command(-4, (call) => range(call, { isReversed: true })),
  ZRANGEBYSCORE: command(-4, (call) => range(call, { by: 'SCORE' })),
  ZREVRANGEBYSCORE: command(-4, (call) => range(call, { by: 'SCORE', isReversed: true })),
  ZRANGEBYLEX: command(-4, (call) => range(call, { by: 'LEX' })),
  ZREVRANGEBYLEX: command(-4, (call) => range(call, { by: 'LEX', isReversed: true })),
  ZREMRANGEBYSCORE: command(4, removeRange('SCORE')),
  ZREMRANGEBYLEX: command(4, removeRange('LEX')),
  ZREMRANGEBYRANK: command(4, ({ args, db }) => {
    const [key, start, end] = [args.next(), args.integer(), args.integer()];
    return removeMembers(db, key, between(ranks(setOf(db, key)), start, end));
  }),
  ZPOPMIN: command(-2, pop('MIN')),
  ZPOPMAX: command(-2, pop('MAX')),
  BZPOPMIN: command(-3, blockingPop('MIN')),
  BZPOPMAX: command(-3, blockingPop('MAX')),
  ZUNIONSTORE: command(-4, store('zunionstore', false)),
  ZINTERSTORE: command(-4, store('zinterstore', true)),
  ZSCAN: command(-3, (call) => {
    const set = setOf(call.db, call.args.next());
    const { members } = set;
    const isSmall = isPacked('sortedSet', set.size, members);
    return scanElements(call, members, isSmall, (member) => [member, formatDouble(set.score(member) ?? 0)]);
  }),
};
