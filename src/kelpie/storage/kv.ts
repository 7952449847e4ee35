/**
 * The key-value space of one invocation: its buffered writes over the stored keys. Reads use the transaction that commits the writes, so that
 * a change of what was read makes the commit conflict. An invocation may last longer than a transaction; see `StoreView`.
 */
import { type Bytes, DatabaseError, databaseErrorCode, type Micros, type Transaction } from '../../core/ports.js';
import type { ActorKv, KvEntry, ListOptions } from '../actor/actor.js';
import { givenToCode } from '../actor/context-errors.js';
import { batchSize } from '../buggify.js';
import type { KelpieEvent } from '../events/kelpie-events.js';
import { asRefusal, KelpieError, checkCallOptions } from '../values/errors.js';
import { checkTextBytes, type Json, utf8 } from '../values/json.js';
import { fromStoredText, toStoredText } from '../values/stored-values.js';
import { nextKey, span } from './keys.js';
import { KV_KEY_BYTES_MAX, KV_VALUE_BYTES_MAX } from '../settings/limits.js';
import type { Runtime } from '../runtime.js';
import { chunkKey, parseStored, readSealed, type Sealed, seal, storedChecksum, unseal } from './sealed.js';
import { newTransaction } from './store.js';
import type { HeldClaim } from '../ownership/held-claim.js';

/** Keys that an invocation wrote; null deletes a key. `cleared`: all stored keys are deleted first. */
export interface WriteSet {
  readonly cleared: boolean;
  readonly entries: ReadonlyMap<string, Sealed | null>;
  /** Bytes of keys and values. */
  readonly bytes: number;
}

export const NO_WRITES: WriteSet = { cleared: false, entries: new Map(), bytes: 0 };

/**
 * The transaction of one invocation. The first read creates it, so that an invocation without reads commits in a fresh one.
 *
 * A transaction that grows too old to commit is replaced. What was read in it still holds when the commit finds the claim unchanged: only the
 * holder of the claim writes the actor's keys, and it runs one invocation at a time.
 */
export class StoreView {
  readonly #runtime: Runtime;
  #transaction: Transaction | undefined;
  #begunMicros: Micros = 0;
  #replaced = false;
  #openReads = 0;
  /**
   * The first read that the database has failed, or else the first other failed read or rejected write. The invocation cannot commit after it,
   * even if its code catches the error.
   */
  failure: unknown;
  /** Number of keys read from the database. */
  reads = 0;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  /** The transaction for the next read or the commit. Half of its time is left for what begins in it. */
  get transaction(): Transaction {
    if (this.#transaction === undefined || this.#isOld) {
      this.#replaced = this.#transaction !== undefined;
      this.#transaction = newTransaction(this.#runtime, 'transaction of a call');
      this.#begunMicros = this.#runtime.platform.clock.monotonicMicros();
    }
    return this.#transaction;
  }

  /** Whether the commit will not be in the transaction of the first read. */
  get isRenewed(): boolean {
    return this.#replaced || (this.#transaction !== undefined && this.#isOld);
  }

  get #isOld(): boolean {
    return this.#runtime.platform.clock.monotonicMicros() - this.#begunMicros >= this.#runtime.config.storeMicros / 2;
  }

  /** Waits as long as the database asks after a conflict. Rejects when a repetition is pointless. */
  onError(error: DatabaseError): Promise<void> {
    return (this.#transaction ?? this.transaction).onError(error);
  }

  /** Runs a read. Errors: `transaction-conflict`, `store-unavailable`, and those of the read itself. */
  async read<T>(read: (transaction: Transaction) => Promise<T>): Promise<T> {
    this.#openReads += 1;
    try {
      return await this.#runtime.inputScope.run(undefined, () => read(this.transaction));
    } catch (error) {
      // A failed read makes the code run again, even after a rejected write. What the code makes of this error is not its response.
      if (error instanceof DatabaseError && !(this.failure instanceof DatabaseError)) this.failure = error;
      this.failure ??= error;
      throw readError(error);
    } finally {
      this.#openReads -= 1;
    }
  }

  /**
   * Ends the transaction. The embedded store would keep its snapshot for five seconds, and reuse no page meanwhile. A read that the code has
   * not awaited is left to end by itself.
   */
  close(): void {
    if (this.#openReads > 0) return;
    this.#transaction?.cancel();
    this.#transaction = undefined;
  }
}

function readError(error: unknown): unknown {
  if (!(error instanceof DatabaseError)) return error;
  const tooOld = error.code === databaseErrorCode.transactionTooOld;
  return new KelpieError(tooOld ? 'transaction-conflict' : 'store-unavailable', `read failed: ${error.message}`, { cause: error });
}

/** Throws once the invocation has ended, and for a change that the running code may not make. */
type Check = (change?: string) => void;

const CHANGES_KV = 'changes kv';

/** Compares two texts by their UTF-8 bytes. Their UTF-16 order differs where one has a surrogate. */
export function compareUtf8(a: string, b: string): number {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) {
    const x = a.charCodeAt(i);
    const y = b.charCodeAt(i);
    if (x !== y) {
      const xHigh = x >= 0xd800 && x < 0xe000;
      const yHigh = y >= 0xd800 && y < 0xe000;
      // A surrogate belongs to a code point above U+FFFF, and so after every other unit.
      return xHigh === yHigh ? x - y : xHigh ? 1 : -1;
    }
  }
  return a.length - b.length;
}

const LONE_SURROGATE = /\p{Surrogate}/u;

/** No code of the actor has chosen the errors of a read. */
async function refusing<T>(read: () => Promise<T>): Promise<T> {
  try {
    return await read();
  } catch (error) {
    throw asRefusal(error);
  }
}

function checkText(key: unknown, what: string): asserts key is string {
  if (typeof key !== 'string') throw new KelpieError('invalid-argument', `${what} must be a string, is ${typeof key}`);
  if (LONE_SURROGATE.test(key)) throw new KelpieError('invalid-argument', `${what} must be well-formed text, has half a character`);
}

function checkKey(key: unknown): asserts key is string {
  checkText(key, 'a key');
  if (key.length === 0) throw new KelpieError('invalid-argument', 'a key must have at least one character');
  checkTextBytes(key, KV_KEY_BYTES_MAX, 'a key');
}

/** A key of a merged list, and its value if that was asked for. */
interface Found {
  readonly key: string;
  readonly value: Json | undefined;
}

/** The key-value space as the runtime uses it. */
export class InvocationKv implements ActorKv {
  readonly #runtime: Runtime;
  readonly #held: HeldClaim;
  readonly #view: StoreView;
  /** Throws once the invocation has ended. Nobody gets the result of a later read, so it emits no event. */
  readonly #check: Check;
  readonly #entries = new Map<string, Sealed | null>();
  readonly #texts = new Map<string, string>();
  #cleared = false;
  /** Counts the changes of the buffer. A read that one overtakes emits no event, since events are checked against the newest buffer. */
  #changes = 0;
  #bytes = 0;

  constructor(runtime: Runtime, held: HeldClaim, view: StoreView, check: Check) {
    this.#runtime = runtime;
    this.#held = held;
    this.#view = view;
    this.#check = check;
  }

  get(key: string): Promise<Json | undefined> {
    return refusing(() => {
      this.#check();
      checkKey(key);
      return this.#value(key);
    });
  }

  async has(key: string): Promise<boolean> {
    return (await this.get(key)) !== undefined;
  }

  set(key: string, value: Json): Promise<void> {
    return this.#change(key, () => {
      const text = toStoredText(value, `the value of key ${key.slice(0, 80)}`);
      checkTextBytes(text, KV_VALUE_BYTES_MAX, `the value of key ${key.slice(0, 80)}`);
      this.#write(key, seal(utf8(text), this.#runtime.capacities.chunkBytes), text);
    });
  }

  delete(key: string): Promise<void> {
    return this.#change(key, () => this.#write(key, null, undefined));
  }

  /** The caller gets the error of a rejected write, so code that has not awaited it causes no unhandled rejection. */
  #change(key: string, write: () => void): Promise<void> {
    let isLate = true;
    try {
      this.#check(CHANGES_KV);
      isLate = false;
      checkKey(key);
      write();
      return Promise.resolve();
    } catch (error) {
      const rejected = Promise.reject(givenToCode(asRefusal(KelpieError.from(error)), this.#held.actor.key));
      if (isLate) return rejected;
      this.#view.failure ??= error;
      rejected.catch(() => undefined);
      return rejected;
    }
  }

  async clear(): Promise<void> {
    this.#check(CHANGES_KV);
    this.#entries.clear();
    this.#texts.clear();
    this.#cleared = true;
    this.#changes += 1;
    this.#bytes = 0;
    this.#emit({ type: 'kv.clear', actor: this.#held.actor.key, token: this.#held.token });
  }

  list(prefix: string, options: ListOptions = {}): Promise<readonly string[]> {
    return refusing(async () => {
      checkText(prefix, 'a prefix');
      checkTextBytes(prefix, KV_KEY_BYTES_MAX, 'a prefix');
      const found = await this.#merge(prefix, undefined, options, false);
      return found.map(({ key }) => key);
    });
  }

  range(begin: string, end: string, options: ListOptions = {}): Promise<readonly KvEntry[]> {
    return refusing(async () => {
      checkText(begin, 'the begin of a range');
      checkText(end, 'the end of a range');
      checkTextBytes(begin, KV_KEY_BYTES_MAX, 'the begin of a range');
      checkTextBytes(end, KV_KEY_BYTES_MAX, 'the end of a range');
      if (compareUtf8(begin, end) > 0) throw new KelpieError('invalid-argument', 'the begin of a range must not come after its end');
      const found = await this.#merge(begin, end, options, true);
      return found.map(({ key, value = null }) => ({ key, value }));
    });
  }

  /** Everything written so far. */
  writes(): WriteSet {
    this.#runtime.emitter.assert(
      this.#bytes ===
        [...this.#entries].reduce(
          (sum, [key, sealed]) =>
            sum +
            3 * key.length +
            (sealed === null ? 0 : sealed.chunks.reduce((bytes, { length }) => bytes + length, sealed.stored.length)),
          0,
        ),
      'the buffer knows the size of its writes',
      this.#held.actor.key,
    );
    this.#runtime.emitter.assert(
      this.#changes >= this.#entries.size && this.#view.reads >= 0,
      'the buffer counts its reads and its changes',
      this.#held.actor.key,
    );
    return { cleared: this.#cleared, entries: this.#entries, bytes: this.#bytes };
  }

  #write(key: string, sealed: Sealed | null, text: string | undefined): void {
    const { transactionKeys } = this.#runtime.capacities;
    const old = this.#entries.get(key);
    if (old === undefined && this.#entries.size >= transactionKeys) {
      throw new KelpieError('too-large', `one invocation may write at most ${transactionKeys} keys`);
    }
    this.#bytes += (sealed?.bytes ?? 0) - (old?.bytes ?? 0) + (old === undefined ? key.length * 3 : 0);
    this.#entries.set(key, sealed);
    this.#changes += 1;
    if (text === undefined) this.#texts.delete(key);
    else this.#texts.set(key, text);
    const { actor, token } = this.#held;
    this.#emit({ type: 'kv.write', actor: actor.key, token, key, value: sealed?.checksum ?? null });
  }

  /** A value from the buffer, or else from the database. */
  async #value(key: string): Promise<Json | undefined> {
    if (this.#entries.has(key) || this.#cleared) return parseBuffered(this.#texts.get(key));
    const { keys } = this.#held;
    const name = kvName(this.#held, key);
    this.#view.reads += 1;
    const found = await this.#view.read((transaction) => readSealed(transaction, keys.kvKey(key), () => keys.kvChunksOf(key), name));
    this.#check();
    this.#emitRead(key, found?.checksum ?? null);
    return found === undefined ? undefined : (parseStored(found.value, name) as Json);
  }

  #emitRead(key: string, value: number | null): void {
    const { actor, token } = this.#held;
    const isOvertaken = this.#entries.has(key) || this.#cleared;
    if (!isOvertaken) this.#emit({ type: 'kv.read', actor: actor.key, token, key, value });
  }

  /** The log reads the clock at some levels only, which must be no input of the operation. */
  #emit(event: KelpieEvent): void {
    this.#runtime.inputScope.run(undefined, () => this.#runtime.emitter.emit(event));
  }

  /** Merges buffered and stored keys from `begin` up to `end`, or all keys with the prefix `begin` when there is no end. */
  async #merge(begin: string, end: string | undefined, options: ListOptions, values: boolean): Promise<Found[]> {
    checkCallOptions(values ? 'kv.range' : 'kv.list', options, { limit: true, reverse: true });
    this.#check();
    const { limit, reverse = false } = options;
    const { transactionKeys } = this.#runtime.capacities;
    if (limit !== undefined && (!Number.isSafeInteger(limit) || limit < 1 || limit > transactionKeys)) {
      throw new KelpieError('invalid-argument', `the limit of a list must be an integer from 1 to ${transactionKeys}, is ${limit}`);
    }
    // Without a limit, one key more than allowed shows that there are too many.
    const wanted = limit ?? transactionKeys + 1;
    const within = (key: string): boolean =>
      end === undefined ? key.startsWith(begin) : compareUtf8(begin, key) <= 0 && compareUtf8(key, end) < 0;
    const direction = reverse ? -1 : 1;
    // The buffer as it is now: the code may write while the stored keys are read.
    const changes = this.#changes;
    const texts = new Map([...this.#entries.keys()].filter(within).map((key) => [key, this.#texts.get(key)]));
    const buffered = [...texts.keys()].sort((a, b) => direction * compareUtf8(a, b));
    const found: Found[] = [];
    let at = 0;
    const takeBuffered = (before: string | undefined): void => {
      for (; at < buffered.length && found.length < wanted; at++) {
        const key = buffered[at];
        if (key === undefined || (before !== undefined && direction * compareUtf8(key, before) >= 0)) return;
        if (texts.get(key) !== undefined) found.push({ key, value: values ? parseBuffered(texts.get(key)) : undefined });
      }
    };
    if (!this.#cleared) {
      for await (const { key, stored } of this.#stored(begin, end, wanted, reverse)) {
        takeBuffered(key);
        if (found.length >= wanted) break;
        // A buffered write replaces the stored value and follows with the next buffered keys.
        if (!texts.has(key)) found.push({ key, value: values ? await this.#unseal(key, stored) : undefined });
        if (found.length >= wanted) break;
      }
    }
    takeBuffered(undefined);
    this.#runtime.emitter.assert(
      found.length <= wanted &&
        found.every(({ key }, nth) => within(key) && (nth === 0 || direction * compareUtf8(found[nth - 1]?.key ?? key, key) < 0)),
      'a list has keys of its range, in order and within its limit',
      this.#held.actor.key,
    );
    this.#check();
    if (limit === undefined && found.length > transactionKeys) {
      throw new KelpieError(
        'too-large',
        `a list without limit has more than ${transactionKeys} keys: give a limit and read on from the last key`,
      );
    }
    if (changes !== this.#changes) return found;
    this.#emit({
      type: 'kv.list',
      actor: this.#held.actor.key,
      token: this.#held.token,
      begin,
      end: end ?? null,
      keys: found.map(({ key }) => key),
      limited: limit !== undefined && found.length >= limit,
    });
    return found;
  }

  /** The stored keys of the range, page by page. */
  async *#stored(begin: string, end: string | undefined, wanted: number, reverse: boolean): AsyncGenerator<{ key: string; stored: Bytes }> {
    const { keys } = this.#held;
    let from = keys.kvKey(begin);
    let to = end === undefined ? span(from).end : keys.kvKey(end);
    for (;;) {
      const limit = batchSize(this.#runtime.platform, Math.min(this.#runtime.capacities.keysPerPage, wanted), 'kv/short-page');
      const page = await this.#view.read((transaction) => transaction.getRange(from, to, { limit, reverse, mode: 'want-all' }));
      this.#view.reads += page.items.length;
      for (const { key, value } of page.items) yield { key: keys.kvName(key), stored: value };
      const last = page.items[page.items.length - 1];
      if (last === undefined || (!page.more && page.items.length < limit)) return;
      if (reverse) to = last.key;
      else from = nextKey(last.key);
    }
  }

  async #unseal(key: string, stored: Bytes): Promise<Json> {
    const { keys } = this.#held;
    const name = kvName(this.#held, key);
    const value = await this.#view.read((transaction) =>
      unseal(stored, name, (index) => transaction.get(chunkKey(keys.kvChunksOf(key), index))),
    );
    this.#check();
    this.#emitRead(key, storedChecksum(stored, name));
    return parseStored(value, name) as Json;
  }
}

const parseBuffered = (text: string | undefined): Json | undefined => (text === undefined ? undefined : (fromStoredText(text) as Json));

const kvName = (held: HeldClaim, key: string): string => `key ${key.slice(0, 80)} of ${held.actor.key}`;
