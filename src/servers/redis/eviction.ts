/** What `maxmemory` does. Sizes are estimates, so a server is full at about the same point as a real one. */
import type { Keyspace, Usage } from './keyspace.js';
import { sample } from './sample.js';
import type { POLICIES } from './settings.js';

/** What an empty server uses. */
const BASE_BYTES = 900_000;
/** The default of maxmemory-samples. */
const SAMPLES = 5;

/** The commands that a full server rejects. */
export const NEED_MEMORY: ReadonlySet<string> = new Set(
  `set setex psetex setnx getset mset msetnx append setrange incr decr incrby decrby incrbyfloat copy hset hmset hsetnx hincrby hincrbyfloat lpush
  rpush lpushx rpushx linsert lset lmove blmove rpoplpush brpoplpush sadd sinterstore sunionstore sdiffstore zadd zincrby zunionstore zinterstore
  xadd xgroup|create xgroup|createconsumer`.split(/\s+/),
);

export const OUT_OF_MEMORY = "OOM command not allowed when used memory > 'maxmemory'.";

export const usedBytes = (databases: readonly Keyspace[]): number => databases.reduce((sum, db) => sum + db.bytes, BASE_BYTES);

/** The lowest rank goes first. */
const rankOf = (policy: string, { usedAt, uses, expiresAt = 0 }: Usage): number =>
  policy.endsWith('lru') ? usedAt : policy.endsWith('lfu') ? uses : policy.endsWith('ttl') ? expiresAt : 0;

/** The key to evict: the worst of a sample, as in Redis. Undefined if the policy allows none. */
export function victimOf(
  databases: readonly Keyspace[],
  policy: (typeof POLICIES)[number],
  random: () => number,
): { readonly database: number; readonly key: string } | undefined {
  if (policy === 'noeviction') return undefined;
  const candidates = databases.flatMap((db, database) =>
    [...db.usages].flatMap(([key, usage]) =>
      policy.startsWith('volatile') && usage.expiresAt === undefined ? [] : [{ database, key, rank: rankOf(policy, usage) }],
    ),
  );
  return sample(candidates, SAMPLES, random).toSorted((one, other) => one.rank - other.rank)[0];
}
