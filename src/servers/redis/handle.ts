/** What the handle of a Redis host offers to checks. */
import { UsageError } from '../../core/usage-error.js';
import { NotReadyError } from '../../simulation-api/sim.js';
import type { RedisState } from './redis-state.js';
import { formatDouble, isList, type Reply, ReplyError } from './reply.js';
import { Session } from './session.js';
import type { HostHandle } from '../../core/hosts.js';

/** A reply as `call` of ioredis returns it. An integer that a number would round is a string. */
export type RedisValue = null | string | number | readonly RedisValue[];

/** What the handle of a Redis host has, besides what every host has. */
export interface RedisMethods {
  /**
   * Runs a command at once, without network or faults, and returns its reply: `command('GET', 'stock')`. It never blocks, and `SELECT` applies to
   * later calls. Throws the error that Redis replies with. While the server is down, it throws an error at which `sim.always` skips the moment and
   * `sim.eventually` tries again.
   */
  command<Value extends RedisValue = RedisValue>(name: string, ...args: readonly (string | number | Uint8Array)[]): Value;
  /**
   * Replaces the server by its replica, which may lack the last writes. Clients lose their connections, and can connect again within 50 ms. Needs
   * the option `replicaLagMs`.
   */
  failover(): void;
}

const NEEDS_CONNECTION = /^(?:multi|watch|p?subscribe)$/i;

/** The server keeps one byte in each character. */
const wordOf = (value: string | number | Uint8Array): string =>
  Buffer.from(typeof value === 'number' ? String(value) : value).toString('latin1');

function valueOf(reply: Reply): RedisValue {
  if (reply === null) return null;
  if (typeof reply === 'string') return Buffer.from(reply, 'latin1').toString();
  if (typeof reply === 'number' || typeof reply === 'bigint') return Number.isSafeInteger(Number(reply)) ? Number(reply) : String(reply);
  if (reply instanceof ReplyError) throw reply;
  if (isList(reply)) return reply.map(valueOf);
  if ('status' in reply) return reply.status;
  if ('double' in reply) return formatDouble(reply.double);
  if ('members' in reply) return valueOf(reply.members);
  if ('push' in reply) return valueOf(reply.push);
  if ('entries' in reply) return valueOf(reply.kind === 'named' ? reply.entries : reply.entries.flat());
  return null;
}

const isWord = (value: unknown): boolean => typeof value === 'string' || typeof value === 'number' || value instanceof Uint8Array;

/** @param running the state of the server, or undefined while it is down */
export function redisMethods(handle: HostHandle<unknown>, hasReplica: boolean, running: () => RedisState | undefined): RedisMethods {
  const host = handle.name;
  let database = 0;
  return {
    failover() {
      if (!hasReplica) throw new UsageError(`Redis on '${host}' has no replica to fail over to; start it as redis({ replicaLagMs: 100 })`);
      handle.crash();
      handle.restart();
    },
    command<Value extends RedisValue>(name: string, ...args: readonly (string | number | Uint8Array)[]): Value {
      if (typeof name !== 'string' || !args.every(isWord)) {
        throw new UsageError("command() takes a name and strings, numbers or buffers: command('SET', 'stock', 5)");
      }
      if (NEEDS_CONNECTION.test(name)) throw new UsageError(`command() has no connection for ${name}; use a client on a host, or EVAL`);
      const state = running();
      if (state === undefined) throw new NotReadyError(`Redis on '${host}' is not running; await its listening() first`);
      const session = Session.direct(state);
      session.database = database;
      const reply = session.runDirectly([name, ...args].map(wordOf));
      database = session.database;
      return valueOf(reply) as Value;
    },
  };
}
