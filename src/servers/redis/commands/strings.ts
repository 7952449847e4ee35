/** Strings and counters. */
import { float, int64, isInt64, syntaxError } from '../arguments.js';
import { type Call, command, type Commands } from '../command.js';
import { addDecimals } from '../decimal.js';
import { type Keyspace, STRING } from '../keyspace.js';
import { OK, type Reply, ReplyError } from '../reply.js';

const EXPIRY_OPTIONS = ['EX', 'PX', 'EXAT', 'PXAT'] as const;

/** The moment that `EX 5` and its like mean, in milliseconds since 1970. */
function expiryOf({ now }: Keyspace, name: string, option: (typeof EXPIRY_OPTIONS)[number], amount: number): number {
  const ms = option.startsWith('P') ? amount : amount * 1_000;
  if (amount <= 0 || !Number.isSafeInteger(ms)) throw new ReplyError(`ERR invalid expire time in '${name}' command`);
  return option.endsWith('AT') ? ms : now() + ms;
}

function set({ args, db }: Call): Reply {
  const [key, value] = [args.next(), args.next()];
  let condition: 'NX' | 'XX' | undefined;
  let expiresAt: number | undefined;
  let [isKeeping, isGetting] = [false, false];
  while (args.left > 0) {
    const option = args.option('NX', 'XX', 'GET', 'KEEPTTL', ...EXPIRY_OPTIONS);
    if (option === undefined) throw syntaxError();
    if (option === 'GET') isGetting = true;
    else if (option === 'NX' || option === 'XX') {
      if (condition !== undefined && condition !== option) throw syntaxError();
      condition = option;
    } else {
      if (expiresAt !== undefined || isKeeping) throw syntaxError();
      if (option === 'KEEPTTL') isKeeping = true;
      else expiresAt = expiryOf(db, 'set', option, args.integer());
    }
  }
  const former = isGetting ? (db.get(key, STRING) ?? null) : null;
  if (condition !== undefined && db.has(key) !== (condition === 'XX')) return former;
  db.set(key, value, isKeeping ? db.expiresAt(key) : expiresAt);
  if (expiresAt !== undefined) db.notify('expire', key);
  return isGetting ? former : OK;
}

const setExpiring =
  (name: string, option: 'EX' | 'PX') =>
  ({ args, db }: Call): Reply => {
    const key = args.next();
    const expiresAt = expiryOf(db, name, option, args.integer());
    db.set(key, args.next(), expiresAt);
    db.notify('expire', key);
    return OK;
  };

function getAndExpire({ args, db }: Call): Reply {
  const key = args.next();
  const option = args.option('PERSIST', ...EXPIRY_OPTIONS);
  const expiresAt = option === undefined || option === 'PERSIST' ? undefined : expiryOf(db, 'getex', option, args.integer());
  args.end();
  const value = db.get(key, STRING);
  if (value === undefined) return null;
  if (expiresAt !== undefined) db.set(key, value, expiresAt);
  else if (option !== undefined && db.expiresAt(key) !== undefined) db.set(key, value, undefined, 'persist');
  return value;
}

/** Adds to the integer that a text holds. */
export function added(value: string | undefined, by: bigint, notInteger: string): bigint {
  const current = int64(value ?? '0');
  if (current === undefined) throw new ReplyError(notInteger);
  const sum = current + by;
  if (!isInt64(sum)) throw new ReplyError('ERR increment or decrement would overflow');
  return sum;
}

function increase({ args, db }: Call, by: (args: Call['args']) => bigint): Reply {
  const key = args.next();
  const amount = by(args);
  const sum = added(db.get(key, STRING), amount, 'ERR value is not an integer or out of range');
  db.set(key, String(sum), db.expiresAt(key));
  return sum;
}

function increaseByFloat({ args, db }: Call): Reply {
  const [key, by] = [args.next(), args.next()];
  const value = db.get(key, STRING) ?? '0';
  if (float(value) === undefined || float(by) === undefined) throw new ReplyError('ERR value is not a valid float');
  const sum = addDecimals(value, by);
  db.set(key, sum, db.expiresAt(key));
  return sum;
}

const pairsOf = (name: string, { args }: Call): readonly (readonly [string, string])[] => {
  if (args.left % 2 === 1) throw new ReplyError(`ERR wrong number of arguments for '${name}' command`);
  const pairs: [string, string][] = [];
  while (args.left > 0) pairs.push([args.next(), args.next()]);
  return pairs;
};

function getRange({ args, db }: Call): Reply {
  const [key, start, end] = [args.next(), args.integer(), args.integer()];
  const value = db.get(key, STRING) ?? '';
  if (start < 0 && end < 0 && start > end) return '';
  const last = end < 0 ? value.length + end : end;
  return value.slice(start < 0 ? Math.max(0, value.length + start) : start, Math.max(0, last) + 1);
}

function setRange({ args, db }: Call): Reply {
  const [key, offset, part] = [args.next(), args.integer(), args.next()];
  if (offset < 0) throw new ReplyError('ERR offset is out of range');
  const value = db.get(key, STRING) ?? '';
  if (part === '') return value.length;
  const changed = value.slice(0, offset).padEnd(offset, '\0') + part + value.slice(offset + part.length);
  db.set(key, changed, db.expiresAt(key));
  return changed.length;
}

export const strings: Commands = {
  GET: command(2, ({ args, db }) => db.get(args.next(), STRING) ?? null),
  SET: command(-3, set),
  SETEX: command(4, setExpiring('setex', 'EX')),
  PSETEX: command(4, setExpiring('psetex', 'PX')),
  SETNX: command(3, ({ args, db }) => {
    const [key, value] = [args.next(), args.next()];
    if (db.has(key)) return 0;
    db.set(key, value);
    return 1;
  }),
  GETSET: command(3, ({ args, db }) => {
    const key = args.next();
    const former = db.get(key, STRING) ?? null;
    db.set(key, args.next());
    return former;
  }),
  GETDEL: command(2, ({ args, db }) => {
    const key = args.next();
    const value = db.get(key, STRING) ?? null;
    db.delete(key);
    return value;
  }),
  GETEX: command(-2, getAndExpire),
  MGET: command(-2, ({ args, db }) =>
    args.rest().map((key) => {
      const value = db.any(key);
      return typeof value === 'string' ? value : null;
    }),
  ),
  MSET: command(-3, (call) => {
    for (const [key, value] of pairsOf('mset', call)) call.db.set(key, value);
    return OK;
  }),
  MSETNX: command(-3, (call) => {
    const pairs = pairsOf('msetnx', call);
    if (pairs.some(([key]) => call.db.has(key))) return 0;
    for (const [key, value] of pairs) call.db.set(key, value);
    return 1;
  }),
  APPEND: command(3, ({ args, db }) => {
    const key = args.next();
    const value = (db.get(key, STRING) ?? '') + args.next();
    db.set(key, value, db.expiresAt(key));
    return value.length;
  }),
  STRLEN: command(2, ({ args, db }) => db.get(args.next(), STRING)?.length ?? 0),
  GETRANGE: command(4, getRange),
  SUBSTR: command(4, getRange),
  SETRANGE: command(4, setRange),
  INCR: command(2, (call) => increase(call, () => 1n)),
  DECR: command(2, (call) => increase(call, () => -1n)),
  INCRBY: command(3, (call) => increase(call, (args) => args.bigint())),
  DECRBY: command(3, (call) => increase(call, (args) => -args.bigint())),
  INCRBYFLOAT: command(3, increaseByFloat),
};
