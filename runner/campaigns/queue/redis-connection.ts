/** Connects to a Redis server within seconds, or explains why it cannot. */
import { setTimeout as delay } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { UsageError } from '../../../src/core/usage-error.js';
import type { RedisAddress } from './redis-address.js';

/** The first version with `SET ... EXAT`. */
const VERSION_MIN: readonly [major: number, minor: number] = [6, 2];
/** The part of a key that decides on which node of a cluster it is. */
const HASH_TAG = /\{[^}]+\}/;
const CONNECT_MS_MAX = 5_000;
const COMMAND_MS_MAX = 10_000;
/** Reconnects for some seconds, so that a short network failure does not end a storm. */
const RECONNECT_EVERY_MS = 500;
const RECONNECTS_MAX = 10;
const REMEDIES: readonly (readonly [cause: RegExp, remedy: string])[] = [
  [/NOAUTH/, 'add user and password to the address'],
  [/WRONGPASS|NOPERM|ERR AUTH/, 'check user and password in the address'],
  [/DB index|SELECT is not allowed/, 'change or remove the database number at the end of the address'],
  [/certificate/i, "check the host name, or set NODE_EXTRA_CA_CERTS to the file of the server's certificate authority"],
];

/**
 * Throws UsageError when the server does not answer, refuses the connection or cannot keep a storm.
 * @param name of the storm, which is part of all its keys.
 */
export async function connected({ url, shown }: RedisAddress, name: string): Promise<Redis> {
  const redis = new Redis(url, {
    lazyConnect: true,
    // BullMQ requires null. Each command has its own time-out.
    maxRetriesPerRequest: null,
    connectTimeout: CONNECT_MS_MAX,
    commandTimeout: COMMAND_MS_MAX,
    retryStrategy: (times) => (times > RECONNECTS_MAX ? null : RECONNECT_EVERY_MS),
  });
  let firstError: Error | undefined;
  const listen = (error: Error): void => void (firstError ??= error);
  redis.on('error', listen);
  const tooLate = new AbortController();
  try {
    await Promise.race([
      // Resolves after the first answer of the server.
      redis.connect(),
      delay(CONNECT_MS_MAX, undefined, { signal: tooLate.signal }).then(() => {
        throw new Error(`no response within ${CONNECT_MS_MAX / 1_000} s`);
      }),
    ]);
    // With a wrong password, the connection succeeds and the first command fails.
    const wrong = whyUnfit(`${await redis.info('server')}\n${await redis.info('memory')}`, name);
    if (wrong !== undefined) throw new UsageError(`--queue: the Redis server at ${shown} ${wrong}`);
    // After a failed SELECT, ioredis goes on in database 0.
    const { db = 0 } = redis.options;
    if (db > 0) await redis.select(db);
    return redis;
  } catch (error) {
    redis.disconnect();
    if (error instanceof UsageError) throw error;
    const { message } = firstError ?? (error as Error);
    const [, remedy = "check the address, or start a server there with 'redis-server'"] =
      REMEDIES.find(([cause]) => cause.test(message)) ?? [];
    throw new UsageError(`--queue: the Redis server at ${shown} cannot be used: ${message}; ${remedy}`);
  } finally {
    tooLate.abort();
    redis.removeListener('error', listen);
  }
}

/** Why a server with this answer to `INFO` cannot keep the storm; undefined when it can, and when it does not say. */
export function whyUnfit(info: string, name: string): string | undefined {
  const [, version = '', major = '', minor = ''] = /^redis_version:((\d+)\.(\d+)\S*)/m.exec(info) ?? [];
  if (version !== '' && (Number(major) - VERSION_MIN[0] || Number(minor) - VERSION_MIN[1]) < 0)
    return `has version ${version}, and the oldest supported version is ${VERSION_MIN.join('.')}; use a newer server`;
  const [, policy = 'noeviction'] = /^maxmemory_policy:(\S+)/m.exec(info) ?? [];
  if (policy !== 'noeviction')
    return `may delete results when its memory is full (maxmemory-policy ${policy}); set it to noeviction, or use another server`;
  // A storm changes several of its keys at once, which a cluster permits only on one node.
  if (/^redis_mode:cluster/m.test(info) && !HASH_TAG.test(name))
    return `is part of a cluster, which would spread the keys of the queue over its nodes; keep them together with a name in braces: --queue-name '{${name}}'`;
  return undefined;
}

/** The answers of a pipeline. Throws the first error among them. */
export function answersOf(answers: readonly (readonly [error: Error | null, answer: unknown])[] | null): unknown[] {
  return (answers ?? []).map(([error, answer]) => {
    if (error !== null) throw error;
    return answer;
  });
}
