/** Redis as a store: each key is a fact. */
import type { HostHandle } from '../../../core/hosts.js';
import { isObject } from '../../../core/values.js';
import type { RedisMethods } from '../../../servers/redis/handle.js';
import { DATABASES } from '../../../servers/redis/settings.js';
import type { JsonValue } from '../../../simulation-api/sim.js';
import type { Operation } from '../../../wire/protocol.js';
import { type Access, ANY } from '../../access.js';
import type { Fact } from '../../facts.js';
import type { Habits } from '../../habits.js';
import { startOfCounter } from '../../id-ranges.js';
import { PATIENCE_MS } from '../../service/waiting.js';
import { daysAhead, partsOf } from '../../sources.js';
import { counterNamed } from '../mongodb/counters.js';
import type { Store, StoreKind } from '../store.js';
import { bullFacts, bullPrefixOf } from './bull.js';
import { Keys, keySource, type RedisWords } from './keys.js';
import { REDIS, redisProtocol } from './protocol.js';

const LISTS_KEYS = /^(?:keys|scan) /;
/** Between key and field in the name of a counter. */
const FIELD = ', field ';

/** Runs take different times, so the value has a TTL only in days. */
function expiryOf(ttlMs: number): boolean | string {
  if (ttlMs === Number.POSITIVE_INFINITY) return false;
  const days = daysAhead(ttlMs);
  return days > 0 ? `in ${days} d` : true;
}

function integersIn(key: string, type: string, value: unknown): Readonly<Record<string, number>> {
  const cells =
    type === 'hash'
      ? Object.entries(value as object).map(([field, own]): [string, unknown] => [key + FIELD + field, own])
      : [[key, value] as const];
  return Object.fromEntries(cells.flatMap(([name, own]) => (typeof own === 'string' && /^\d+$/.test(own) ? [[name, Number(own)]] : [])));
}

class RedisStore implements Store<readonly RedisWords[]> {
  readonly #keys: Keys;
  readonly #command: RedisMethods['command'];
  readonly #counters = new Set<string>();
  /** Temporary keys of a killed process that expire too late. Only the retry can show whether they are locks. */
  readonly #lingering = new Set<string>();
  #transient: readonly string[] = [];

  constructor({ command }: RedisMethods) {
    this.#command = command;
    this.#keys = new Keys(command);
  }

  prepare({ transient, counters }: Habits, firstId: number): void {
    this.#transient = transient;
    this.#counters.clear();
    // Queues come first, so that the jump of a counter does not move their ids.
    this.#keys.each((key) => {
      const prefix = this.#queueShownBy(key);
      if (prefix !== undefined) this.#spread(`${prefix}id`, firstId);
    });
    const own = counters.filter((name) => counterNamed(name) === undefined);
    // The commands of a request do not show which database its client has selected.
    for (let database = 0; database < DATABASES && own.length > 0; database++) {
      this.#command('SELECT', database);
      for (const key of own) this.#spread(key, firstId);
    }
    this.#command('SELECT', 0);
  }

  accessOf({ text, keys, isWrite }: Operation): Access {
    const sources = new Set(LISTS_KEYS.test(text) ? [ANY] : keys.map(keySource));
    return { reads: sources, writes: isWrite ? sources : new Set() };
  }

  facts(): readonly Fact[] {
    const queues = this.#queues();
    return this.#keys.each((key) => this.#factsOf(key, queues)).flat();
  }

  save(): readonly RedisWords[] | undefined {
    return this.#keys.restoringCommands();
  }

  unsaved(): readonly string[] {
    return this.#keys.unrestorable();
  }

  restore(commands: readonly RedisWords[]): void {
    for (const words of commands) this.#command(...words);
  }

  expire(): readonly string[] {
    const queues = this.#queues();
    const expired = this.#keys.each((key) => {
      if (!this.#transient.includes(keySource(key)) || queues.some((prefix) => key.startsWith(prefix))) return [];
      const ttlMs = this.#keys.ttlMsOf(key);
      if (ttlMs <= PATIENCE_MS) this.#command('DEL', key);
      else if (Number.isFinite(ttlMs)) this.#lingering.add(key);
      return Number.isFinite(ttlMs) ? [keySource(key)] : [];
    });
    return expired.flat();
  }

  #factsOf(key: string, queues: readonly string[]): readonly Fact[] {
    if (this.#counters.has(key) || this.#lingering.has(key)) return [];
    const value = this.#withoutCounters(key, this.#keys.read(key));
    if (this.#keys.typeOf(key) === 'hash' && Object.keys(value as object).length === 0) return [];
    const queue = queues.find((prefix) => key.startsWith(prefix));
    if (queue !== undefined) return bullFacts(queue, key.slice(queue.length), value);

    const source = keySource(key);
    const isZero = (isObject(value) ? Object.values(value) : [value]).join() === '0';
    // A count of requests in progress at zero is a released lock.
    if (isZero && this.#transient.includes(source)) return [];
    const ttlMs = this.#keys.ttlMsOf(key);
    const parts = partsOf(key);
    const type = this.#keys.typeOf(key);
    const isUnordered = type === 'set' || type === 'zset';
    const counters = Number.isFinite(ttlMs) ? {} : integersIn(key, type, value);
    return [
      [
        source,
        { key: parts, value, expires: expiryOf(ttlMs) } as JsonValue,
        { name: Object.values(parts), ttlMs, isUnordered, counters, isZero },
      ],
    ];
  }

  #withoutCounters(key: string, value: unknown): unknown {
    if (this.#counters.size === 0 || this.#keys.typeOf(key) !== 'hash') return value;
    return Object.fromEntries(Object.entries(value as object).filter(([field]) => !this.#counters.has(key + FIELD + field)));
  }

  #queueShownBy(key: string): string | undefined {
    return bullPrefixOf(key, (field) => this.#keys.typeOf(key) === 'hash' && this.#command('HEXISTS', key, field) === 1);
  }

  /** The start of the keys of each. */
  #queues(): readonly string[] {
    return this.#keys.each((key) => this.#queueShownBy(key)).filter((prefix) => prefix !== undefined);
  }

  #spread(counter: string, firstId: number): void {
    this.#counters.add(counter);
    const start = startOfCounter(firstId, [...this.#counters].indexOf(counter));
    const [key = '', field] = counter.split(FIELD);
    if (field === undefined) this.#command('SET', key, start);
    else this.#command('HSET', key, field, start);
  }
}

const AT_STARTUP =
  'Take a lock with SET NX before reading what is applied, and keep it until the last write. Or seed in a step of the deploy.';
const EDGES = new Map<string, Operation['transaction']>([
  ['multi', 'begin'],
  ['exec', 'end'],
  ['discard', 'end'],
]);

export const redisKind: StoreKind = {
  name: REDIS,
  item: 'key',
  prefix: keySource(''),
  isMultiplexed: true,
  protocol: redisProtocol,
  isKeyValue: true,
  edgeOf: ({ signature }) => EDGES.get(signature),
  remedies: {
    'lost update': 'Let Redis compute the new value (INCRBY, HINCRBY, RPUSH), or read and write in one Lua script.',
    'check then insert': 'Write with SET NX, HSETNX or SADD and check the reply, or check and write in one Lua script.',
    'check then update': 'Change the value first (DECRBY, GETDEL, SET NX) and check the reply, or check and write in one Lua script.',
    'write skew': 'Check and write in one Lua script.',
    race: 'Run the commands of the first request in one MULTI or one Lua script.',
    'inconsistent read': 'Read everything with one command, in one MULTI or in one Lua script.',
    'read after the write': 'This is harmless if the value is only displayed. If it must be unique, take it from the reply to the write.',
    'race at startup': AT_STARTUP,
    'blocked startup': AT_STARTUP,
    'crash at startup': AT_STARTUP,
    'write outside the transaction': 'Queue it in the same MULTI as the other writes.',
    'partial write': 'Run all writes of the request in one MULTI or one Lua script.',
  },
  // Any string can be a key.
  labelOfCounter: (name) => `${keySource('')}${name}`,
  isNamedIn: (text, source) => keySource(text.split(' ')[1] ?? '') === source,
  open: (host) => new RedisStore(host as HostHandle<unknown> & RedisMethods),
};
