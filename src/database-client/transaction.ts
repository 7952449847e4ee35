/** The transaction that programs use: its options, retries and time-out, around the current attempt. */
import {
  type AtomicOperation,
  type Bytes,
  DatabaseError,
  databaseErrorCode as code,
  type KeySelector,
  type Micros,
  type RangeOptions,
  type RangeResult,
  type ReadTransaction,
  type Transaction,
  type TransactionOptions,
  type Watch,
} from '../core/ports.js';
import { rangeBytesMax } from './sizes.js';
import { checkedOptions } from './transaction-options.js';
import { Attempt } from './attempt.js';
import { toBinary } from './binary.js';
import { BROKEN_PROMISE, databaseError, LazyError } from './codes.js';
import type { Cancellable, Connection } from './connection.js';
import type { RangeQuery } from './range-read.js';
import type { Selector } from './scan.js';

/** First back-off. Each further one is twice as long, up to the limit of the transaction. */
const BACKOFF_MICROS_MIN: Micros = 10_000;
/** Longest back-off while the proxies lack memory, whatever the limit of the transaction is. */
const MEMORY_BACKOFF_MICROS_MAX: Micros = 30_000_000;
/** Wait after 1007 and 1009, before the next attempt gets a new read version. */
const VERSION_RETRY_MICROS: Micros = 10_000;

export class ClientTransaction implements Transaction {
  readonly #connection: Connection;
  readonly #timeoutMicros: Micros;
  readonly #retryLimit: number;
  readonly #backoffMax: Micros;
  readonly #sizeLimit: number;
  #attempt: Attempt;
  #snapshot: ReadTransaction | undefined;
  #retries = 0;
  #backoff: Micros = BACKOFF_MICROS_MIN;
  #timeout: Cancellable | undefined;
  #backingOff: { readonly wait: Cancellable; readonly reject: (error: DatabaseError) => void } | undefined;

  constructor(connection: Connection, options: TransactionOptions) {
    this.#connection = connection;
    const { timeoutMicros, retryLimit, retryDelayMicrosMax, sizeLimit } = checkedOptions(options);
    this.#timeoutMicros = timeoutMicros;
    this.#retryLimit = retryLimit;
    this.#backoffMax = retryDelayMicrosMax;
    this.#sizeLimit = sizeLimit;
    this.#attempt = new Attempt(connection, this.#sizeLimit);
    this.#startTimeout();
  }

  get snapshot(): ReadTransaction {
    this.#snapshot ??= {
      get: (key) => this.#attempt.get(key, true),
      getKey: (selector) => this.#getKey(selector, true),
      getRange: (begin, end, options) => this.#getRange(begin, end, options, true),
    };
    return this.#snapshot;
  }

  get(key: Bytes): Promise<Bytes | undefined> {
    return this.#attempt.get(key, false);
  }

  getKey(selector: KeySelector): Promise<Bytes> {
    return this.#getKey(selector, false);
  }

  getRange(begin: Bytes | KeySelector, end: Bytes | KeySelector, options?: RangeOptions): Promise<RangeResult> {
    return this.#getRange(begin, end, options, false);
  }

  set(key: Bytes, value: Bytes): void {
    this.#attempt.set(key, value);
  }

  clear(key: Bytes): void {
    this.#attempt.clear(key);
  }

  clearRange(begin: Bytes, end: Bytes): void {
    this.#attempt.clearRange(toBinary(begin), toBinary(end));
  }

  atomic(operation: AtomicOperation, key: Bytes, operand: Bytes): void {
    this.#attempt.atomic(operation, key, operand);
  }

  watch(key: Bytes): Watch {
    return this.#attempt.watch(key);
  }

  addReadConflictRange(begin: Bytes, end: Bytes): void {
    this.#attempt.addReadConflictRange(toBinary(begin), toBinary(end));
  }

  addWriteConflictRange(begin: Bytes, end: Bytes): void {
    this.#attempt.addWriteConflictRange(toBinary(begin), toBinary(end));
  }

  useReserve(share: number): void {
    this.#connection.useReserve?.(share);
  }

  nextWriteNoWriteConflictRange(): void {
    this.#attempt.nextWriteWithoutConflict();
  }

  getApproximateSize(): Promise<number> {
    return this.#attempt.approximateSize();
  }

  async getEstimatedRangeSizeBytes(begin: Bytes, end: Bytes): Promise<number> {
    const [from, to] = ordered(begin, end);
    return this.#attempt.estimateBytes(from, to);
  }

  async getRangeSplitPoints(begin: Bytes, end: Bytes, chunkBytes: number): Promise<readonly Bytes[]> {
    const [from, to] = ordered(begin, end);
    if (!Number.isSafeInteger(chunkBytes) || chunkBytes < 1) {
      throw databaseError(code.clientInvalidOperation, `the size of a chunk is a positive integer, not ${chunkBytes}`);
    }
    return this.#attempt.splitPoints(from, to, chunkBytes);
  }

  getReadVersion(): Promise<number> {
    return this.#attempt.getReadVersion();
  }

  setReadVersion(version: number): void {
    this.#attempt.setReadVersion(version);
  }

  commit(): Promise<void> {
    const attempt = this.#attempt;
    const committed = attempt.commit();
    if (this.#timeout === undefined) return committed;
    return committed.then(() => {
      if (attempt === this.#attempt) this.#stopTimeout();
    });
  }

  committedVersion(): number {
    return this.#attempt.committedVersion();
  }

  versionstamp(): Promise<Bytes> {
    return this.#attempt.versionstamp();
  }

  onError(error: unknown): Promise<void> {
    const attempt = this.#attempt;
    if (attempt.failure !== undefined) return Promise.reject(attempt.failure);
    // The database cannot handle an error that the program itself threw.
    if (!(error instanceof DatabaseError)) return Promise.reject(error);
    if (!error.retryable || (this.#retryLimit >= 0 && this.#retries >= this.#retryLimit)) {
      attempt.abandon(new LazyError(code.transactionCancelled, `given up after ${error.code}`));
      this.#stopTimeout();
      return Promise.reject(error);
    }
    this.#retries++;
    this.#renew();
    return new Promise((resolve, reject) => {
      const wait = this.#connection.backOff(this.#backoffFor(error), () => {
        this.#backingOff = undefined;
        resolve();
      });
      this.#backingOff = { wait, reject };
    });
  }

  reset(): void {
    this.#retries = 0;
    this.#backoff = BACKOFF_MICROS_MIN;
    this.#endBackoff(new LazyError(code.transactionCancelled));
    this.#renew();
    this.#stopTimeout();
    this.#startTimeout();
  }

  cancel(): void {
    this.#fail(new LazyError(code.transactionCancelled));
    this.#stopTimeout();
  }

  /** Starts a new attempt, without reads and writes. */
  #renew(): void {
    this.#attempt.abandon(new LazyError(code.transactionCancelled), BROKEN_PROMISE);
    this.#attempt = new Attempt(this.#connection, this.#sizeLimit);
  }

  #fail(ending: LazyError): void {
    this.#attempt.abandon(ending);
    this.#endBackoff(ending);
  }

  #endBackoff(ending: LazyError): void {
    this.#backingOff?.wait.cancel();
    this.#backingOff?.reject(ending.error);
    this.#backingOff = undefined;
  }

  #backoffFor(error: DatabaseError): Micros {
    if (error.code === code.transactionTooOld || error.code === code.futureVersion) {
      return Math.min(VERSION_RETRY_MICROS, this.#backoffMax);
    }
    const lacksMemory = error.code === code.commitProxyMemoryLimitExceeded || error.code === code.grvProxyMemoryLimitExceeded;
    const limit = lacksMemory ? MEMORY_BACKOFF_MICROS_MAX : this.#backoffMax;
    const most = Math.min(this.#backoff, limit);
    this.#backoff = Math.min(this.#backoff * 2, limit);
    return this.#connection.random().int(most + 1);
  }

  #startTimeout(): void {
    if (this.#timeoutMicros === 0) return;
    this.#timeout = this.#connection.startTimeout(this.#timeoutMicros, (cause) => {
      const detail = `${this.#timeoutMicros} microseconds${cause === undefined ? '' : `; ${cause}`}`;
      if (!this.#attempt.isCommitted) this.#fail(new LazyError(code.transactionTimedOut, detail));
    });
  }

  #stopTimeout(): void {
    this.#timeout?.cancel();
    this.#timeout = undefined;
  }

  // An async function, so that a bad argument is a rejection like every other failure of a read.
  async #getKey(selector: KeySelector, snapshot: boolean): Promise<Bytes> {
    return this.#attempt.getKey(internal(selector), snapshot);
  }

  async #getRange(
    begin: Bytes | KeySelector,
    end: Bytes | KeySelector,
    options: RangeOptions = {},
    snapshot: boolean,
  ): Promise<RangeResult> {
    return this.#attempt.getRange(rangeQuery(begin, end, options), snapshot);
  }
}

function internal({ key, orEqual, offset }: KeySelector): Selector {
  if (!Number.isSafeInteger(offset)) throw databaseError(code.clientInvalidOperation, `a selector's offset is an integer, not ${offset}`);
  return { key: toBinary(key), orEqual, offset };
}

const bound = (at: Bytes | KeySelector): Selector =>
  at instanceof Uint8Array ? { key: toBinary(at), orEqual: false, offset: 1 } : internal(at);

function ordered(begin: Bytes, end: Bytes): readonly [begin: string, end: string] {
  const [from, to] = [toBinary(begin), toBinary(end)];
  if (from > to) throw databaseError(code.invertedRange);
  return [from, to];
}

function rangeQuery(begin: Bytes | KeySelector, end: Bytes | KeySelector, options: RangeOptions): RangeQuery {
  const { limit = 0, reverse = false } = options;
  return { begin: bound(begin), end: bound(end), limits: { items: limit, bytes: rangeBytesMax(options) }, reverse };
}
