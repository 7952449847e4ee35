/**
 * The order of a hash table. A real server salts its hash function at each start, and here the seed does. Small collections have another encoding,
 * which keeps an order: programs that rely on it work on a real server too.
 */
import { int64 } from './arguments.js';

/** The defaults of set-max-intset-entries, hash-max-listpack-entries and -value. Those for sorted sets are the same. */
const INTEGERS_MAX = 512;
const PACKED = { hash: 512, sortedSet: 128, valueBytes: 64 } as const;
/** A cursor has the position in its high part, and the size of the collection in its low part. */
const SIZES = 2 ** 20;
/** A call takes whole buckets, so it may return a few more than its count. */
const EXTRA_MAX = 3;
/** A table that shrinks during a scan returns elements again. */
const REPEATS_ONE_IN = 4;

function hashOf(salt: number, text: string): number {
  let hash = salt;
  for (let index = 0; index < text.length; index++) {
    hash = Math.imul(hash ^ text.charCodeAt(index), 0x5bd1e995);
    hash ^= hash >>> 15;
  }
  return Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35) >>> 0;
}

const hashed = (salt: number, names: Iterable<string>): { readonly name: string; readonly hash: number }[] =>
  Array.from(names, (name) => ({ name, hash: hashOf(salt, name) }));

export const inHashOrder = (salt: number, names: Iterable<string>): string[] =>
  hashed(salt, names)
    .sort((one, other) => one.hash - other.hash)
    .map(({ name }) => name);

export const isIntegerSet = (members: readonly string[]): boolean =>
  members.length <= INTEGERS_MAX && members.every((member) => int64(member) !== undefined);

export const isPacked = (kind: 'hash' | 'sortedSet', size: number, strings: readonly string[]): boolean =>
  size <= PACKED[kind] && strings.every(({ length }) => length <= PACKED.valueBytes);

/** The members of a set as Redis returns them. */
export const inSetOrder = (salt: number, members: readonly string[]): string[] =>
  isIntegerSet(members) ? members.toSorted((one, other) => (BigInt(one) < BigInt(other) ? -1 : 1)) : inHashOrder(salt, members);

/** One call of a scan. Whatever stays in the table from the first call to the last is returned at least once. The last cursor is 0. */
export function scanned(
  { salt, random }: { readonly salt: number; readonly random: () => number },
  names: readonly string[],
  cursor: number,
  count: number,
): { readonly names: readonly string[]; readonly cursor: number } {
  const from = Math.floor(cursor / SIZES);
  const all = hashed(salt, names);
  const ahead = all.filter(({ hash }) => hash >= from).sort((one, other) => one.hash - other.hash);
  let taken = count + Math.floor(random() * EXTRA_MAX);
  while (taken < ahead.length && ahead[taken]?.hash === ahead[taken - 1]?.hash) taken++;
  const isRepeating = names.length < cursor % SIZES && random() * REPEATS_ONE_IN < 1;
  const again = isRepeating ? all.filter(({ hash }) => hash < from).slice(-1) : [];
  const next = ahead[taken];
  return {
    names: [...again, ...ahead.slice(0, taken)].map(({ name }) => name),
    cursor: next === undefined ? 0 : next.hash * SIZES + Math.min(names.length, SIZES - 1),
  };
}
