/** Reads the state of a service as facts: keys, files and calls. Nothing here goes through the network or meets a fault. */
import { createHash } from 'node:crypto';
import { isUtf8 } from 'node:buffer';
import type { RunningProcess } from '../core/environment.js';
import { isObject } from '../core/values.js';
import type { RedisMethods, RedisValue } from '../servers/redis/handle.js';
import { DATABASES } from '../servers/redis/settings.js';
import type { Session } from '../sim/disk/session.js';
import type { JsonValue } from '../simulation/sim.js';
import { type Fact, type Habits, RETRY_WAITS_MS } from './plan.js';
import { type Call, isReadMethod } from './protocols.js';
import { bullFacts, bullPrefixOf } from './queues.js';
import { callSource, DAY_MS, daysAhead, fileSource, keySource, kindOf, partsOf, structured } from './sources.js';
import { redisSnapshot, type RedisWords, type Restoring } from './snapshot.js';

/**
 * Each sequence gets a range of its own, so that a new id is recognized anywhere: in JSON, in a URL, in a column without a foreign key. The
 * ranges avoid round numbers, which amounts of money often are.
 */
export const [FIRST_RANGE, RANGE, RANGES] = [700_370_000, 1_000_000, 280];
export const SPREAD_ID = /(?<![\da-zA-Z])[789]\d\d37\d{4}(?![\da-zA-Z])/;
/** A service that fetches an access token twice has done no harm. */
const FETCHES_TOKEN = /^[^?]*\/(?:oauth\d?|(?:access_)?token)\/?(?:\?|$)/;
const PATIENCE_MS = RETRY_WAITS_MS.reduce((sum, ms) => sum + ms);
export const IDEMPOTENCY_KEY = /^(?:x-)?idempotency-key$/i;
/** Providers also take a key under a name of their own, or as a field of the body. */
const KEY_OF_CALL = /idempoten(?:cy|ce)[_-]?(?:key|token)$|^paypal-request-id$/i;

/** Runs a command, and writes each byte of its reply that is not ASCII as `\xNN`. */
const ESCAPED_REPLY = String.raw`local function escaped(reply)
  if type(reply) == 'string' then return (reply:gsub('[\128-\255]', function(byte) return string.format('\\x%02x', byte:byte()) end)) end
  for at, item in ipairs(reply) do reply[at] = escaped(item) end
  return reply
end
return escaped(redis.call(unpack(ARGV)))`;

export interface Store {
  /** Called after the setup. @param firstId where the first range of ids begins in this run */
  prepare(habits: Habits, firstId: number): void;
  facts(): readonly Fact[];
  /** Called before the setup. Returns the function that takes a snapshot after it, if it can. */
  beginSnapshot(): () => Restoring | undefined;
  /** Skips the time that a patient client would wait for the locks of a killed process. */
  expire?(): void;
  /** Makes the statements that arrive next run at the same time. */
  overlap?(): void;
  readonly tables?: readonly string[];
  /** Names, without schemas, through which a statement can reach any table: views, functions, and tables that call such functions. */
  readonly indirect?: readonly string[];
}

const pairsOf = (flat: readonly RedisValue[]): Readonly<Record<string, unknown>> =>
  Object.fromEntries(flat.flatMap((field, at) => (at % 2 === 0 ? [[String(field), structured(String(flat[at + 1]))]] : [])));

/** Runs take different times, so a TTL is compared only in days. */
function expiryOf(ttlMs: number): boolean | string {
  const days = daysAhead(ttlMs);
  return days > 0 ? `in ${days} d` : ttlMs >= 0;
}

const expiryIn = ([, value]: Fact): unknown => (value as { readonly expires?: unknown } | null)?.expires;

/** Whether the fact is a Redis key with a TTL of up to about a day. */
export const expiresSoon = (fact: Fact): boolean =>
  kindOf(fact[0]) === 'redis' && [expiryOf(0), expiryOf(DAY_MS)].some((one) => one === expiryIn(fact));

/** Whether the fact is a Redis key without a TTL. */
export const neverExpires = (fact: Fact): boolean => kindOf(fact[0]) === 'redis' && expiryIn(fact) === false;

export function redisStore({ command }: RedisMethods): Store {
  type List = readonly RedisValue[];
  const counters = new Set<string>();
  /** Temporary keys of a killed process that expire too late. Only the retry can show whether they are locks. */
  const lingering = new Set<string>();
  let transient: readonly string[] = [];
  /** `command` decodes UTF-8, so different binary values may read the same. */
  function exactly<Value extends RedisValue>(...words: RedisWords): Value {
    const reply = command<Value>(...words);
    return String(reply).includes('\uFFFD') ? command<Value>('EVAL', ESCAPED_REPLY, 0, ...words) : reply;
  }
  const items = (...words: RedisWords): readonly unknown[] => exactly<List>(...words).map((item) => structured(String(item)));
  const readers: Readonly<Record<string, (key: string) => unknown>> = {
    string: (key) => structured(String(exactly('GET', key))),
    hash: (key) => pairsOf(exactly<List>('HGETALL', key)),
    list: (key) => items('LRANGE', key, 0, -1),
    set: (key) => items('SMEMBERS', key),
    zset: (key) =>
      Object.entries(pairsOf(exactly<List>('ZRANGE', key, 0, -1, 'WITHSCORES'))).map(([member, score]) => ({
        member: structured(member),
        score,
      })),
    stream: (key) => exactly<readonly (readonly [string, List])[]>('XRANGE', key, '-', '+').map(([, fields]) => pairsOf(fields)),
  };
  /** Calls the function with each key, while its database is selected. */
  function eachKey<T>(read: (key: string, database: number) => T): readonly T[] {
    const databases = [...command<string>('INFO', 'keyspace').matchAll(/^db(\d+):/gm)].map(([, number]) => Number(number));
    const found = databases.flatMap((database) => {
      command('SELECT', database);
      return command<readonly string[]>('KEYS', '*')
        .toSorted()
        .map((key) => read(key, database));
    });
    command('SELECT', 0);
    return found;
  }
  function queuePrefixOf(key: string): string | undefined {
    return bullPrefixOf(key, (field) => command('TYPE', key) === 'hash' && command('HEXISTS', key, field) === 1);
  }
  /** Returns the function that finds the prefix of a key's queue. */
  function queues(): (key: string) => string | undefined {
    const prefixes = eachKey(queuePrefixOf).filter((prefix) => prefix !== undefined);
    return (key) => prefixes.find((prefix) => key.startsWith(prefix));
  }
  function spread(counter: string, firstId: number): void {
    counters.add(counter);
    command('SET', counter, firstId + RANGE * (RANGES + ([...counters].indexOf(counter) % 20)));
  }
  return {
    beginSnapshot: () => () => redisSnapshot({ command } as RedisMethods, eachKey),
    prepare(habits, firstId) {
      ({ transient } = habits);
      // The commands of a request do not show which database its client has selected.
      for (let database = 0; database < DATABASES && habits.counters.length > 0; database++) {
        command('SELECT', database);
        for (const key of habits.counters) spread(key, firstId);
      }
      eachKey((key) => {
        const prefix = queuePrefixOf(key);
        if (prefix !== undefined) spread(`${prefix}id`, firstId);
      });
    },
    facts() {
      const queueOf = queues();
      return eachKey((key): readonly Fact[] => {
        if (counters.has(key) || lingering.has(key)) return [];
        const value = readers[command<string>('TYPE', key)]?.(key) ?? null;
        const queue = queueOf(key);
        if (queue !== undefined) return bullFacts(queue, key.slice(queue.length), value);
        // A count of requests in progress at zero is a released lock.
        if (value === '0' && transient.includes(keySource(key))) return [];
        return [[keySource(key), { key: partsOf(key), value, expires: expiryOf(command<number>('PTTL', key)) } as JsonValue]];
      }).flat();
    },
    expire() {
      const queueOf = queues();
      eachKey((key) => {
        if (!transient.includes(keySource(key)) || queueOf(key) !== undefined) return;
        const ttlMs = command<number>('PTTL', key);
        if (ttlMs > PATIENCE_MS) lingering.add(key);
        else if (ttlMs >= 0) command('DEL', key);
      });
    },
  };
}

function contentOf(bytes: Uint8Array): unknown {
  if (!isUtf8(bytes)) return createHash('sha256').update(bytes).digest('base64url');
  const text = Buffer.from(bytes).toString();
  const whole = structured(text);
  return whole === text && text.includes('\n') ? text.split('\n').map((line) => structured(line)) : whole;
}

/** The files that the app has written. */
export const fileFacts = ({ platform }: RunningProcess): readonly Fact[] =>
  [...(platform.disk as Session).device.tree.writtenFiles()].map(([path, bytes]) => [
    fileSource(path),
    { path: partsOf(path), content: contentOf(bytes) } as JsonValue,
  ]);

function isGraphQlQuery(body: string): boolean {
  const { query } = structured(body) as { readonly query?: unknown };
  return typeof query === 'string' && /^\s*(?:query\b[^{]*)?\{/.test(query) && !/\bmutation\b/.test(query);
}

/** Calls that change something elsewhere. Those with the same idempotency key count once. */
export function callFacts(calls: readonly (readonly [peer: string, call: Call])[]): readonly Fact[] {
  const keys = new Set<string>();
  return calls.flatMap(([peer, { method, path, headers, body }]): readonly Fact[] => {
    if (isReadMethod(method) || FETCHES_TOKEN.test(path) || isGraphQlQuery(body)) return [];
    const content = structured(body, headers.get('content-type'));
    const fields = [...headers, ...(isObject(content) ? Object.entries(content) : [])];
    const [key] = fields.flatMap(([name, value]) => (KEY_OF_CALL.test(name) && typeof value === 'string' && value !== '' ? [value] : []));
    // To repeat a PUT or a DELETE changes nothing.
    const identity = key === undefined && !/^(?:PUT|DELETE)$/.test(method) ? undefined : `${method} ${peer}${path} ${key ?? body}`;
    if (identity !== undefined && keys.has(identity)) return [];
    if (identity !== undefined) keys.add(identity);
    return [[callSource(method, peer, path), { path: partsOf(path), body: content } as JsonValue]];
  });
}
