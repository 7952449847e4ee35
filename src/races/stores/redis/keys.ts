/** Reads the keys of a server: as values, and as the commands that write them again. */
import type { RedisMethods, RedisValue } from '../../../servers/redis/handle.js';
import { patternOf, structured } from '../../sources.js';

/** Runs a command, and writes each byte of its reply that is not ASCII as `\xNN`. */
const ESCAPED_REPLY = String.raw`local function escaped(reply)
  if type(reply) == 'string' then return (reply:gsub('[\128-\255]', function(byte) return string.format('\\x%02x', byte:byte()) end)) end
  for at, item in ipairs(reply) do reply[at] = escaped(item) end
  return reply
end
return escaped(redis.call(unpack(ARGV)))`;
const NOT_UTF8 = '\uFFFD';

export type RedisWords = readonly [name: string, ...args: (string | number)[]];
type List = readonly RedisValue[];

export const keySource = (key: string): string => `redis ${patternOf(key)}`;

const itemsOf = (list: List): readonly unknown[] => list.map((item) => structured(String(item)));
const pairsOf = (flat: List): Readonly<Record<string, unknown>> =>
  Object.fromEntries(flat.flatMap((field, at) => (at % 2 === 0 ? [[String(field), structured(String(flat[at + 1]))]] : [])));

interface KeyType {
  /** The command that reads such a key, without the key. */
  readonly read: RedisWords;
  valueOf(reply: List): unknown;
  write?(key: string, reply: readonly string[]): RedisWords;
}

const TYPES: Readonly<Record<string, KeyType>> = {
  string: { read: ['MGET'], valueOf: (reply) => itemsOf(reply)[0], write: (key, reply) => ['SET', key, ...reply] },
  hash: { read: ['HGETALL'], valueOf: pairsOf, write: (key, reply) => ['HSET', key, ...reply] },
  list: { read: ['LRANGE', 0, -1], valueOf: itemsOf, write: (key, reply) => ['RPUSH', key, ...reply] },
  set: { read: ['SMEMBERS'], valueOf: itemsOf, write: (key, reply) => ['SADD', key, ...reply] },
  zset: {
    read: ['ZRANGE', 0, -1, 'WITHSCORES'],
    valueOf: (reply) => Object.entries(pairsOf(reply)).map(([member, score]) => ({ member: structured(member), score })),
    write: (key, reply) => ['ZADD', key, ...reply.toReversed()],
  },
  stream: { read: ['XRANGE', '-', '+'], valueOf: (reply) => (reply as readonly [string, List][]).map(([, fields]) => pairsOf(fields)) },
};

const reading = ({ read: [name, ...args] }: KeyType, key: string): RedisWords => [name, key, ...args];

export class Keys {
  readonly #command: RedisMethods['command'];

  constructor(command: RedisMethods['command']) {
    this.#command = command;
  }

  /** Calls the function with each key, while its database is selected. */
  each<T>(visit: (key: string, database: number) => T): readonly T[] {
    const lines = this.#command<string>('INFO', 'keyspace').matchAll(/^db(\d+):/gm);
    const found = [...lines].flatMap(([, database = '']) => {
      this.#command('SELECT', database);
      const keys = this.#command<readonly string[]>('KEYS', '*');
      return keys.toSorted().map((key) => visit(key, Number(database)));
    });
    this.#command('SELECT', 0);
    return found;
  }

  typeOf(key: string): string {
    return this.#command<string>('TYPE', key);
  }

  ttlMsOf(key: string): number {
    const ms = this.#command<number>('PTTL', key);
    return ms < 0 ? Number.POSITIVE_INFINITY : ms;
  }

  read(key: string): unknown {
    const type = TYPES[this.typeOf(key)];
    if (type === undefined) return null;
    const words = reading(type, key);
    const reply = this.#command<List>(...words);
    // `command` decodes UTF-8, so different binary values may read the same.
    return type.valueOf(String(reply).includes(NOT_UTF8) ? this.#command<List>('EVAL', ESCAPED_REPLY, 0, ...words) : reply);
  }

  /** Undefined if a stream is empty or has a consumer group, or if there are bytes that are no text. */
  restoringCommands(): readonly RedisWords[] | undefined {
    const ofKeys = this.each((key, database) => this.#restoring(key, database));
    if (ofKeys.includes(undefined)) return undefined;
    return [['FLUSHALL'], ...ofKeys.flatMap((commands) => commands ?? []), ['SELECT', 0]];
  }

  /** The keys for which there are no such commands, each with the reason. */
  unrestorable(): readonly string[] {
    const keys = this.each((key, database) => {
      if (this.#restoring(key, database) !== undefined) return [];
      return [
        `the Redis key ${key} (${this.typeOf(key) === 'stream' ? 'a stream that is empty, binary or has a consumer group' : 'binary data'})`,
      ];
    });
    return keys.flat();
  }

  #restoringStream(key: string, entries: List): readonly RedisWords[] {
    if (this.#command<List>('XINFO', 'GROUPS', key).length > 0) return [];
    return (entries as readonly [string, string[]][]).map(([id, fields]) => ['XADD', key, id, ...fields]);
  }

  #restoring(key: string, database: number): readonly RedisWords[] | undefined {
    const type = TYPES[this.typeOf(key)];
    if (type === undefined) return undefined;
    const reply = this.#command<readonly string[]>(...reading(type, key));
    const writes = type.write === undefined ? this.#restoringStream(key, reply) : [type.write(key, reply)];
    if (writes.length === 0 || writes.join().includes(NOT_UTF8)) return undefined;
    const ttlMs = this.ttlMsOf(key);
    return [['SELECT', database], ...writes, ...(Number.isFinite(ttlMs) ? [['PEXPIRE', key, ttlMs] as const] : [])];
  }
}
