/**
 * Working memory: a map whose entries may expire. Each entry has a key of its own, and a counter holds their total size. An expired entry
 * is invisible at once. Its space is reclaimed when it is read or when space runs out.
 */
import type { Micros } from '../../core/ports.js';
import type { ActorKv } from '../actor/actor.js';
import { KelpieError } from '../values/errors.js';
import { checkTextBytes, type Json, toJsonText, utf8 } from '../values/json.js';
import { WORKING_BYTES_MAX, WORKING_KEY_BYTES_MAX } from '../settings/limits.js';
import type { Lane } from '../primitives/lane.js';

const PREFIX = 'memory/working/';
/** The first key after all entries. */
const END = 'memory/working0';
const USED = 'memory/working-bytes';
/** Entries that are read at once when space is reclaimed. */
const SWEEP_PAGE = 500;
/** Expired entries that one write deletes if there are so many, so that the next writes need not search. */
const DROPPED_MIN = 1_000;
/** The most that one write deletes. They fit into a commit, and free enough for the largest value of a model however small they are. */
const DROPPED_MAX = 8_000;

type Entry = { readonly value: Json; readonly bytes: number; readonly expiresMicros: Micros | null };

export interface WorkingOptions {
  /** Time until the entry expires. It never expires when absent. */
  readonly ttlMicros?: Micros;
}

export class WorkingMemory {
  readonly #kv: ActorKv;
  readonly #lane: Lane;
  readonly #pageSize: (max: number) => number;
  readonly #now: () => Micros;

  /** @param now wall clock in microseconds, because entries outlive processes. */
  constructor(kv: ActorKv, lane: Lane, now: () => Micros, pageSize = (max: number): number => max) {
    this.#kv = kv;
    this.#lane = lane;
    this.#pageSize = pageSize;
    this.#now = now;
  }

  /** The value of an entry; undefined when it is missing or expired. */
  get(key: string): Promise<Json | undefined> {
    return this.#lane.run(async () => (await this.#live(key))?.value);
  }

  /** Errors: `too-large` when all entries together would exceed 1 MB, `invalid-argument`. */
  set(key: string, value: Json, options: WorkingOptions = {}): Promise<void> {
    return this.#lane.run(() => this.#put(key, value, this.#expiry(options)));
  }

  /**
   * Adds to a number and returns the sum. A missing or expired entry counts as 0. The entry keeps its expiry unless a new one is given.
   * Errors: `invalid-argument`, `too-large`.
   */
  increment(key: string, by: number, options: WorkingOptions = {}): Promise<number> {
    return this.#lane.run(async () => {
      const entry = await this.#live(key);
      const before = entry?.value ?? 0;
      if (typeof before !== 'number' || !Number.isFinite(by)) {
        throw new KelpieError('invalid-argument', `working memory '${key}' can only be counted up by a number when it holds one`);
      }
      const sum = before + by;
      await this.#put(key, sum, options.ttlMicros === undefined ? (entry?.expiresMicros ?? null) : this.#expiry(options));
      return sum;
    });
  }

  /** Returns whether there was such an entry that had not expired. */
  delete(key: string): Promise<boolean> {
    return this.#lane.run(async () => {
      const entry = await this.#live(key);
      if (entry === undefined) return false;
      await this.#drop(key, entry);
      return true;
    });
  }

  /** Keys of all entries that have not expired, in order. */
  keys(): Promise<readonly string[]> {
    return this.#lane.run(async () => {
      const live: string[] = [];
      for await (const [key, entry] of this.#entries()) if (!this.#isExpired(entry)) live.push(key);
      return live;
    });
  }

  /** Bytes of all entries, with expired ones whose space is not yet reclaimed. */
  usedBytes(): Promise<number> {
    return this.#lane.run(() => this.#used());
  }

  async #put(key: string, value: Json, expiresMicros: Micros | null): Promise<void> {
    if (key.length === 0) throw new KelpieError('invalid-argument', 'an entry of working memory must have a key');
    checkTextBytes(key, WORKING_KEY_BYTES_MAX, 'the key of an entry of working memory');
    const bytes = utf8(key).length + utf8(toJsonText(value, `working memory '${key}'`)).length;
    if (bytes > WORKING_BYTES_MAX) throw full(key, bytes);
    const old = await this.#stored(key);
    let others = (await this.#used()) - (old?.bytes ?? 0);
    const lacking = others + bytes - WORKING_BYTES_MAX;
    if (lacking > 0) others -= await this.#dropExpired(key, lacking);
    if (others + bytes > WORKING_BYTES_MAX) throw full(key, others + bytes);
    await this.#kv.set(PREFIX + key, { value, bytes, expiresMicros } satisfies Entry);
    await this.#kv.set(USED, others + bytes);
  }

  /** Deletes a batch of other expired entries and returns their size. */
  async #dropExpired(except: string, lackingBytes: number): Promise<number> {
    const expired: string[] = [];
    let bytes = 0;
    for await (const [key, entry] of this.#entries()) {
      if (key === except || !this.#isExpired(entry)) continue;
      expired.push(key);
      bytes += entry.bytes;
      if (expired.length >= (bytes >= lackingBytes ? DROPPED_MIN : DROPPED_MAX)) break;
    }
    for (const key of expired) await this.#kv.delete(PREFIX + key);
    await this.#kv.set(USED, (await this.#used()) - bytes);
    return bytes;
  }

  async #live(key: string): Promise<Entry | undefined> {
    const entry = await this.#stored(key);
    if (entry === undefined || !this.#isExpired(entry)) return entry;
    await this.#drop(key, entry);
    return undefined;
  }

  async #drop(key: string, entry: Entry): Promise<void> {
    await this.#kv.delete(PREFIX + key);
    await this.#kv.set(USED, (await this.#used()) - entry.bytes);
  }

  async *#entries(): AsyncGenerator<[string, Entry]> {
    let begin = PREFIX;
    for (;;) {
      const limit = this.#pageSize(SWEEP_PAGE);
      const page = await this.#kv.range(begin, END, { limit });
      for (const { key, value } of page) yield [key.slice(PREFIX.length), value as Entry];
      const last = page.at(-1);
      if (page.length < limit || last === undefined) return;
      begin = `${last.key}\0`;
    }
  }

  async #stored(key: string): Promise<Entry | undefined> {
    return (await this.#kv.get(PREFIX + key)) as Entry | undefined;
  }

  async #used(): Promise<number> {
    return ((await this.#kv.get(USED)) ?? 0) as number;
  }

  #isExpired(entry: Entry): boolean {
    const nowMicros = this.#now();
    return entry.expiresMicros !== null && nowMicros >= entry.expiresMicros;
  }

  #expiry({ ttlMicros }: WorkingOptions): Micros | null {
    if (ttlMicros === undefined) return null;
    if (!Number.isSafeInteger(ttlMicros) || ttlMicros <= 0) {
      throw new KelpieError('invalid-argument', `a time to live must be a whole number of microseconds above 0, is ${ttlMicros}`);
    }
    return this.#now() + ttlMicros;
  }
}

const full = (key: string, bytes: number): KelpieError =>
  new KelpieError('too-large', `working memory would have ${bytes} bytes with '${key}', at most ${WORKING_BYTES_MAX} are allowed`);
