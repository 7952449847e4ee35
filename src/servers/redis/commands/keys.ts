/** Keys of every type: expiry, scans, names. */
import { syntaxError } from '../arguments.js';
import { type Call, command, type Commands } from '../command.js';
import { glob } from '../glob.js';
import { type Keyspace, type Value } from '../keyspace.js';
import { OK, type Reply, ReplyError } from '../reply.js';
import { sample } from '../sample.js';
import { MemberSet } from '../member-set.js';
import { SortedSet } from '../sorted-set.js';
import { Stream } from '../stream.js';
import { inHashOrder, scanned } from '../hash-order.js';

const countOf =
  (test: (db: Keyspace, key: string) => boolean) =>
  ({ args, db }: Call): Reply =>
    args.rest().filter((key) => test(db, key)).length;

/** @param unitMs how long one unit of the argument is. */
const expire =
  (name: string, unitMs: number, isMoment: boolean) =>
  ({ args, db }: Call): Reply => {
    const key = args.next();
    const expiresAt = args.integer() * unitMs + (isMoment ? 0 : db.now());
    if (!Number.isSafeInteger(expiresAt)) throw new ReplyError(`ERR invalid expire time in '${name}' command`);
    const options = new Set<string>();
    while (args.left > 0) {
      const option = args.option('NX', 'XX', 'GT', 'LT');
      if (option === undefined) throw new ReplyError(`ERR Unsupported option ${args.next()}`);
      options.add(option);
    }
    if (options.has('NX') && options.size > 1) throw new ReplyError('ERR NX and XX, GT or LT options at the same time are not compatible');
    if (options.has('GT') && options.has('LT')) throw new ReplyError('ERR GT and LT options at the same time are not compatible');
    const value = db.any(key);
    if (value === undefined) return 0;
    const current = db.expiresAt(key);
    if (options.has('NX') && current !== undefined) return 0;
    if (options.has('XX') && current === undefined) return 0;
    if (options.has('GT') && expiresAt <= (current ?? Infinity)) return 0;
    if (options.has('LT') && expiresAt >= (current ?? Infinity)) return 0;
    if (expiresAt <= db.now()) db.delete(key);
    else db.set(key, value, expiresAt);
    return 1;
  };

const remaining =
  (unitMs: number, isMoment: boolean) =>
  ({ args, db }: Call): Reply => {
    const key = args.next();
    if (!db.has(key)) return -2;
    const expiresAt = db.expiresAt(key);
    if (expiresAt === undefined) return -1;
    return Math.round((isMoment ? expiresAt : expiresAt - db.now()) / unitMs);
  };

function rename({ args, db }: Call, mayReplace: boolean): boolean {
  const [from, to] = [args.next(), args.next()];
  const value = db.any(from);
  if (value === undefined) throw new ReplyError('ERR no such key');
  if (!mayReplace && db.has(to)) return false;
  const expiresAt = db.expiresAt(from);
  if (from === to) return true;
  db.delete(from, 'rename_from');
  db.delete(to, null);
  db.set(to, value, expiresAt, 'rename_to');
  return true;
}

function copyOf(value: Value): Value {
  if (typeof value === 'string') return value;
  if (Array.isArray(value)) return [...value];
  if (value instanceof Map) return new Map(value);
  if (value instanceof MemberSet) return new MemberSet(value);
  if (value instanceof SortedSet) {
    const sorted = new SortedSet();
    for (const member of value.members) sorted.set(member, value.score(member) ?? 0);
    return sorted;
  }
  const stream = new Stream();
  for (const { id, fields } of value.entries) stream.add(id, fields);
  stream.lastId = value.lastId;
  return stream;
}

function copy({ args, db, state }: Call): Reply {
  const [from, to] = [args.next(), args.next()];
  let [target, mayReplace]: [Keyspace | undefined, boolean] = [db, false];
  while (args.left > 0) {
    const option = args.option('DB', 'REPLACE');
    if (option === undefined) throw syntaxError();
    if (option === 'REPLACE') mayReplace = true;
    else target = state.databases[args.integer()];
  }
  if (target === undefined) throw new ReplyError('ERR DB index is out of range');
  if (target === db && from === to) throw new ReplyError('ERR source and destination objects are the same');
  const value = db.any(from);
  if (value === undefined || (!mayReplace && target.has(to))) return 0;
  target.delete(to, null);
  target.set(to, copyOf(value), db.expiresAt(from));
  return 1;
}

interface ScanOptions {
  readonly matches: (text: string) => boolean;
  readonly count: number;
  readonly type: string | undefined;
}

function scanOptions({ args }: Call, ...more: readonly 'TYPE'[]): ScanOptions {
  let [matches, count, type]: [ScanOptions['matches'], number, string | undefined] = [() => true, 10, undefined];
  while (args.left > 0) {
    const option = args.option('MATCH', 'COUNT', ...more);
    if (option === undefined) throw syntaxError();
    if (option === 'MATCH') matches = glob(args.next());
    else if (option === 'TYPE') type = args.next().toLowerCase();
    else count = args.integer();
  }
  if (count < 1) throw syntaxError();
  return { matches, count, type };
}

function cursorOf({ args }: Call): number {
  const text = args.next();
  if (!/^\d{1,20}$/.test(text)) throw new ReplyError('ERR invalid cursor');
  return Number(text);
}

function scan(call: Call): Reply {
  const from = cursorOf(call);
  const { matches, count: max, type } = scanOptions(call, 'TYPE');
  const { names, cursor } = scanned(call.state, call.db.keys(), from, max);
  return [String(cursor), names.filter((key) => matches(key) && (type === undefined || call.db.kindOf(key) === type))];
}

/** SSCAN, HSCAN and ZSCAN, after the key. A collection that is no hash table is returned at once. */
export function scanElements(call: Call, elements: readonly string[], isSmall: boolean, replyOf: (element: string) => string[]): Reply {
  const from = cursorOf(call);
  const { matches, count } = scanOptions(call);
  const { names, cursor } = isSmall ? { names: elements, cursor: 0 } : scanned(call.state, elements, from, count);
  return [String(cursor), names.filter(matches).flatMap(replyOf)];
}

const flush = ({ args }: Call, databases: readonly Keyspace[]): Reply => {
  args.option('ASYNC', 'SYNC');
  args.end();
  for (const db of databases) db.clear();
  return OK;
};

const remove = countOf((db, key) => db.delete(key));
const exists = countOf((db, key) => db.has(key));

export const keys: Commands = {
  DEL: command(-2, remove),
  UNLINK: command(-2, remove),
  EXISTS: command(-2, exists),
  TOUCH: command(-2, exists),
  TYPE: command(2, ({ args, db }) => ({ status: db.kindOf(args.next()) ?? 'none' })),
  KEYS: command(2, ({ args, db, state }) => inHashOrder(state.salt, db.keys().filter(glob(args.next())))),
  SCAN: command(-2, scan),
  RANDOMKEY: command(1, ({ db, state }) => sample(db.keys(), 1, state.random)[0] ?? null),
  RENAME: command(3, (call) => {
    rename(call, true);
    return OK;
  }),
  RENAMENX: command(3, (call) => (rename(call, false) ? 1 : 0)),
  COPY: command(-3, copy),
  EXPIRE: command(-3, expire('expire', 1_000, false)),
  PEXPIRE: command(-3, expire('pexpire', 1, false)),
  EXPIREAT: command(-3, expire('expireat', 1_000, true)),
  PEXPIREAT: command(-3, expire('pexpireat', 1, true)),
  TTL: command(2, remaining(1_000, false)),
  PTTL: command(2, remaining(1, false)),
  EXPIRETIME: command(2, remaining(1_000, true)),
  PEXPIRETIME: command(2, remaining(1, true)),
  PERSIST: command(2, ({ args, db }) => {
    const key = args.next();
    const value = db.any(key);
    if (value === undefined || db.expiresAt(key) === undefined) return 0;
    db.set(key, value);
    return 1;
  }),
  DBSIZE: command(1, ({ db }) => db.keys().length),
  FLUSHDB: command(-1, (call) => flush(call, [call.db])),
  FLUSHALL: command(-1, (call) => flush(call, call.state.databases)),
};
