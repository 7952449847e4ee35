/** Hashes. */
import { float, syntaxError } from '../arguments.js';
import { type Call, command, type Commands } from '../command.js';
import { addDecimals } from '../decimal.js';
import { HASH } from '../keyspace.js';
import { OK, type Reply, ReplyError } from '../reply.js';
import { sample } from '../sample.js';
import { inHashOrder, isPacked } from '../hash-order.js';
import { scanElements } from './keys.js';
import { added } from './strings.js';

/** Sets fields, and returns how many are new. */
const setFields =
  (name: string) =>
  ({ args, db }: Call): number => {
    const key = args.next();
    if (args.left % 2 === 1) throw new ReplyError(`ERR wrong number of arguments for '${name}' command`);
    return db.edit(key, HASH, (hash) => {
      const before = hash.size;
      while (args.left > 0) hash.set(args.next(), args.next());
      return hash.size - before;
    });
  };

const read =
  <T extends Reply>(part: (hash: ReadonlyMap<string, string>, args: Call['args']) => T) =>
  ({ args, db }: Call): T =>
    part(db.get(args.next(), HASH) ?? new Map<string, string>(), args);

const isSmall = (hash: ReadonlyMap<string, string>): boolean => isPacked('hash', hash.size, [...hash].flat());

/** All fields with their values, in the order of Redis. */
function entriesOf({ args, db, state }: Call): (readonly [string, string])[] {
  const hash = db.get(args.next(), HASH) ?? new Map<string, string>();
  return isSmall(hash) ? [...hash] : inHashOrder(state.salt, hash.keys()).map((field) => [field, hash.get(field) ?? '']);
}

function increaseByFloat({ args, db }: Call): Reply {
  const [key, field, by] = [args.next(), args.next(), args.next()];
  if (float(by) === undefined) throw new ReplyError('ERR value is not a valid float');
  return db.edit(key, HASH, (hash) => {
    const value = hash.get(field) ?? '0';
    if (float(value) === undefined) throw new ReplyError('ERR hash value is not a float');
    const sum = addDecimals(value, by);
    hash.set(field, sum);
    return sum;
  });
}

function randomFields({ args, db, state }: Call): Reply {
  const hash = db.get(args.next(), HASH);
  if (args.left === 0) return hash === undefined ? null : (sample([...hash.keys()], 1, state.random)[0] ?? null);
  const fields = sample([...(hash ?? []).keys()].map(String), args.integer(), state.random);
  if (args.left === 0) return fields;
  if (args.option('WITHVALUES') === undefined) throw syntaxError();
  return { kind: 'pairs', entries: fields.map((field) => [field, hash?.get(field) ?? '']) };
}

export const hashes: Commands = {
  HSET: command(-4, setFields('hset')),
  HMSET: command(-4, (call) => {
    setFields('hmset')(call);
    return OK;
  }),
  HSETNX: command(4, ({ args, db }) =>
    db.resize(args.next(), HASH, (hash) => {
      const [field, value] = [args.next(), args.next()];
      if (hash.has(field)) return 0;
      hash.set(field, value);
      return 1;
    }),
  ),
  HGET: command(
    3,
    read((hash, args) => hash.get(args.next()) ?? null),
  ),
  HMGET: command(
    -3,
    read((hash, args) => args.rest().map((field) => hash.get(field) ?? null)),
  ),
  HGETALL: command(2, (call) => ({ kind: 'map', entries: entriesOf(call) })),
  HDEL: command(-3, ({ args, db }) => db.resize(args.next(), HASH, (hash) => args.rest().filter((field) => hash.delete(field)).length)),
  HEXISTS: command(
    3,
    read((hash, args) => (hash.has(args.next()) ? 1 : 0)),
  ),
  HLEN: command(
    2,
    read((hash) => hash.size),
  ),
  HKEYS: command(2, (call) => entriesOf(call).map(([field]) => field)),
  HVALS: command(2, (call) => entriesOf(call).map(([, value]) => value)),
  HSTRLEN: command(
    3,
    read((hash, args) => hash.get(args.next())?.length ?? 0),
  ),
  HINCRBY: command(4, ({ args, db }) => {
    const [key, field, by] = [args.next(), args.next(), args.bigint()];
    return db.edit(key, HASH, (hash) => {
      const sum = added(hash.get(field), by, 'ERR hash value is not an integer');
      hash.set(field, String(sum));
      return sum;
    });
  }),
  HINCRBYFLOAT: command(4, increaseByFloat),
  HRANDFIELD: command(-2, randomFields),
  HSCAN: command(-3, (call) => {
    const hash = call.db.get(call.args.next(), HASH) ?? new Map<string, string>();
    return scanElements(call, [...hash.keys()], isSmall(hash), (field) => [field, hash.get(field) ?? '']);
  }),
};
