/** Lists, with pops that wait. */
import { syntaxError } from '../arguments.js';
import { type Call, command, type Commands, type WAITING } from '../command.js';
import { type Keyspace, LIST } from '../keyspace.js';
import { OK, type Reply, ReplyError } from '../reply.js';

type End = 'LEFT' | 'RIGHT';
const END = ['LEFT', 'RIGHT'] as const;

const push =
  (end: End, mayCreate: boolean) =>
  ({ args, db }: Call): Reply => {
    const key = args.next();
    if (!mayCreate && db.get(key, LIST) === undefined) return 0;
    return db.edit(key, LIST, (list) => {
      if (end === 'RIGHT') for (const item of args.rest()) list.push(item);
      else list.unshift(...[...args.rest()].reverse());
      return list.length;
    });
  };

const takeFrom = (list: string[], end: End): string | undefined => (end === 'LEFT' ? list.shift() : list.pop());

const pop =
  (end: End) =>
  ({ args, db }: Call): Reply => {
    const key = args.next();
    const count = args.left > 0 ? args.count() : undefined;
    if (db.get(key, LIST) === undefined) return count === undefined ? null : { absent: 'array' };
    return db.resize(key, LIST, (list) => {
      if (count === undefined) return takeFrom(list, end) ?? null;
      return Array.from({ length: Math.min(count, list.length) }, () => takeFrom(list, end) ?? null);
    });
  };

/** Milliseconds of a time-out in seconds; 0 waits for ever. */
export function timeoutOf(text: string): number {
  const seconds = Number(text);
  if (text === '' || Number.isNaN(seconds)) throw new ReplyError('ERR timeout is not a float or out of range');
  if (seconds < 0) throw new ReplyError('ERR timeout is negative');
  return Math.ceil(seconds * 1_000);
}

const blockingPop =
  (end: End) =>
  ({ args, db, waitFor }: Call): Reply | typeof WAITING => {
    const keys = args.take(args.left - 1);
    return waitFor(keys, timeoutOf(args.next()), () => {
      const key = keys.find((one) => db.get(one, LIST) !== undefined);
      return key === undefined ? undefined : [key, db.edit(key, LIST, (list) => takeFrom(list, end) ?? null)];
    });
  };

function moved(db: Keyspace, from: string, to: string, fromEnd: End, toEnd: End): string | undefined {
  const source = db.get(from, LIST);
  if (source === undefined) return undefined;
  db.get(to, LIST);
  const item = takeFrom(source, fromEnd) as string; // a list that exists is not empty
  db.edit(to, LIST, (list) => (toEnd === 'LEFT' ? list.unshift(item) : list.push(item)), toEnd === 'LEFT' ? 'lpush' : 'rpush');
  db.edited(from, source, fromEnd === 'LEFT' ? 'lpop' : 'rpop');
  return item;
}

const endOf = ({ args }: Call): End => {
  const end = args.option(...END);
  if (end === undefined) throw syntaxError();
  return end;
};

/** What a range needs of a list. The positions of `slice` are not negative, and may lie beyond the end. */
export interface Sequence<T> {
  readonly length: number;
  slice(start: number, end: number): readonly T[];
}

/** The part of a list between two positions, of which negative ones count from its end. */
export function between<T>(list: Sequence<T>, start: number, end: number): readonly T[] {
  const first = start < 0 ? Math.max(0, list.length + start) : start;
  const last = end < 0 ? list.length + end : end;
  return last < first ? [] : list.slice(first, last + 1);
}

function remove({ args, db }: Call): Reply {
  const [key, count, item] = [args.next(), args.integer(), args.next()];
  return db.resize(key, LIST, (list) => {
    let removed = 0;
    while (count === 0 || removed < Math.abs(count)) {
      const index = count < 0 ? list.lastIndexOf(item) : list.indexOf(item);
      if (index < 0) break;
      list.splice(index, 1);
      removed++;
    }
    return removed;
  });
}

function insert({ args, db }: Call): Reply {
  const key = args.next();
  const side = args.option('BEFORE', 'AFTER');
  if (side === undefined) throw syntaxError();
  const [pivot, item] = [args.next(), args.next()];
  if (db.get(key, LIST) === undefined) return 0;
  return db.resize(key, LIST, (list) => {
    const index = list.indexOf(pivot);
    if (index < 0) return -1;
    list.splice(side === 'BEFORE' ? index : index + 1, 0, item);
    return list.length;
  });
}

function positions({ args, db }: Call): Reply {
  const [key, item] = [args.next(), args.next()];
  let [rank, count, compared]: [number, number | undefined, number] = [1, undefined, 0];
  while (args.left > 0) {
    const option = args.option('RANK', 'COUNT', 'MAXLEN');
    if (option === undefined) throw syntaxError();
    if (option === 'RANK') rank = args.integer();
    else if (option === 'COUNT') count = args.count("ERR COUNT can't be negative");
    else compared = args.count("ERR MAXLEN can't be negative");
  }
  if (rank === 0) {
    const hint = 'use 1 to start from the first match, 2 from the second ... or use negative to start from the end of the list';
    throw new ReplyError(`ERR RANK can't be zero: ${hint}`);
  }
  const list = db.get(key, LIST) ?? [];
  const order = [...list.keys()];
  if (rank < 0) order.reverse();
  const found = order.slice(0, compared === 0 ? undefined : compared).filter((index) => list[index] === item);
  const matching = found.slice(Math.abs(rank) - 1);
  if (count === undefined) return matching[0] ?? null;
  return count === 0 ? matching : matching.slice(0, count);
}

export const lists: Commands = {
  LPUSH: command(-3, push('LEFT', true)),
  RPUSH: command(-3, push('RIGHT', true)),
  LPUSHX: command(-3, push('LEFT', false)),
  RPUSHX: command(-3, push('RIGHT', false)),
  LPOP: command(-2, pop('LEFT')),
  RPOP: command(-2, pop('RIGHT')),
  BLPOP: command(-3, blockingPop('LEFT')),
  BRPOP: command(-3, blockingPop('RIGHT')),
  LLEN: command(2, ({ args, db }) => db.get(args.next(), LIST)?.length ?? 0),
  LRANGE: command(4, ({ args, db }) => {
    const [key, start, end] = [args.next(), args.integer(), args.integer()];
    return between(db.get(key, LIST) ?? [], start, end);
  }),
  LINDEX: command(3, ({ args, db }) => db.get(args.next(), LIST)?.at(args.integer()) ?? null),
  LSET: command(4, ({ args, db }) => {
    const key = args.next();
    if (db.get(key, LIST) === undefined) throw new ReplyError('ERR no such key');
    const [given, item] = [args.integer(), args.next()];
    return db.edit(key, LIST, (list) => {
      const index = given < 0 ? list.length + given : given;
      if (index < 0 || index >= list.length) throw new ReplyError('ERR index out of range');
      list[index] = item;
      return OK;
    });
  }),
  LREM: command(4, remove),
  LTRIM: command(4, ({ args, db }) => {
    const [key, start, end] = [args.next(), args.integer(), args.integer()];
    db.edit(key, LIST, (list) => list.splice(0, list.length, ...between(list, start, end)));
    return OK;
  }),
  LINSERT: command(5, insert),
  LPOS: command(-3, positions),
  LMOVE: command(5, (call) => {
    const [from, to] = call.args.take(2);
    return moved(call.db, from ?? '', to ?? '', endOf(call), endOf(call)) ?? null;
  }),
  BLMOVE: command(6, (call) => {
    const [from = '', to = ''] = call.args.take(2);
    const [fromEnd, toEnd] = [endOf(call), endOf(call)];
    return call.waitFor([from], timeoutOf(call.args.next()), () => moved(call.db, from, to, fromEnd, toEnd), null);
  }),
  RPOPLPUSH: command(3, ({ args, db }) => moved(db, args.next(), args.next(), 'RIGHT', 'LEFT') ?? null),
  BRPOPLPUSH: command(4, ({ args, db, waitFor }) => {
    const [from, to] = [args.next(), args.next()];
    return waitFor([from], timeoutOf(args.next()), () => moved(db, from, to, 'RIGHT', 'LEFT'), null);
  }),
};
