/** Sets. */
import { syntaxError } from '../arguments.js';
import { type Call, command, type Commands } from '../command.js';
import { type Keyspace, SET } from '../keyspace.js';
import { MemberSet } from '../member-set.js';
import { type Reply, ReplyError } from '../reply.js';
import { sample } from '../sample.js';
import { inSetOrder, isIntegerSet } from '../hash-order.js';
import { scanElements } from './keys.js';

type Members = ReadonlySet<string>;
type Combine = (sets: readonly Members[]) => readonly string[];

const membersOf = (db: Keyspace, key: string): MemberSet => db.get(key, SET) ?? new MemberSet();

const intersection: Combine = ([first = new Set(), ...others]) => [...first].filter((one) => others.every((other) => other.has(one)));
const union: Combine = (sets) => [...new Set(sets.flatMap((set) => [...set]))];
const difference: Combine = ([first = new Set(), ...others]) => [...first].filter((one) => !others.some((other) => other.has(one)));

const combined =
  (combine: Combine) =>
  ({ args, db, state }: Call): Reply => ({ members: inSetOrder(state.salt, combine(args.rest().map((key) => membersOf(db, key)))) });

const stored =
  (combine: Combine) =>
  ({ args, db }: Call): Reply => {
    const target = args.next();
    const members = combine(args.rest().map((key) => membersOf(db, key)));
    db.set(target, new MemberSet(members));
    return members.length;
  };

function pop({ args, db, state }: Call): Reply {
  const key = args.next();
  const count = args.left > 0 ? args.count() : undefined;
  args.end();
  const members = membersOf(db, key);
  const drawn = db.resize(key, SET, () => members.pop(count ?? 1, state.random));
  return count === undefined ? (drawn[0] ?? null) : { members: drawn };
}

function countIntersection({ args, db }: Call): Reply {
  const keys = args.count('ERR numkeys should be greater than 0');
  if (keys === 0) throw new ReplyError('ERR numkeys should be greater than 0');
  if (keys > args.left) throw new ReplyError("ERR Number of keys can't be greater than number of args");
  const sources = args.take(keys);
  const limit = args.option('LIMIT') === undefined ? 0 : args.count("ERR LIMIT can't be negative");
  args.end();
  const size = intersection(sources.map((key) => membersOf(db, key))).length;
  return limit === 0 ? size : Math.min(limit, size);
}

export const sets: Commands = {
  SADD: command(-3, ({ args, db }) =>
    db.resize(args.next(), SET, (set) => {
      const before = set.size;
      for (const member of args.rest()) set.add(member);
      return set.size - before;
    }),
  ),
  SREM: command(-3, ({ args, db }) => db.resize(args.next(), SET, (set) => args.rest().filter((member) => set.delete(member)).length)),
  SMEMBERS: command(2, combined(union)),
  SISMEMBER: command(3, ({ args, db }) => (membersOf(db, args.next()).has(args.next()) ? 1 : 0)),
  SMISMEMBER: command(-3, ({ args, db }) => {
    const set = membersOf(db, args.next());
    return args.rest().map((member) => (set.has(member) ? 1 : 0));
  }),
  SCARD: command(2, ({ args, db }) => membersOf(db, args.next()).size),
  SPOP: command(-2, pop),
  SRANDMEMBER: command(-2, ({ args, db, state }) => {
    const members = membersOf(db, args.next()).inOrder;
    if (args.left === 0) return sample(members, 1, state.random)[0] ?? null;
    const count = args.integer();
    if (args.left > 0) throw syntaxError();
    return sample(members, count, state.random);
  }),
  SMOVE: command(4, ({ args, db }) => {
    const [from, to, member] = [args.next(), args.next(), args.next()];
    if (!db.has(from)) return 0;
    db.get(to, SET);
    if (!membersOf(db, from).has(member)) return 0;
    if (from === to) return 1;
    db.resize(from, SET, (set) => set.delete(member), 'srem');
    db.resize(to, SET, (set) => set.add(member), 'sadd');
    return 1;
  }),
  SINTER: command(-2, combined(intersection)),
  SUNION: command(-2, combined(union)),
  SDIFF: command(-2, combined(difference)),
  SINTERSTORE: command(-3, stored(intersection)),
  SUNIONSTORE: command(-3, stored(union)),
  SDIFFSTORE: command(-3, stored(difference)),
  SINTERCARD: command(-3, countIntersection),
  SSCAN: command(-3, (call) => {
    const members = [...membersOf(call.db, call.args.next())];
    const isSmall = isIntegerSet(members);
    return scanElements(call, isSmall ? inSetOrder(0, members) : members, isSmall, (member) => [member]);
  }),
};
