/**
 * A transaction on the embedded store: reads at a snapshot merged with its own writes, conflict ranges, commit, retries, time-out and
 * cancellation. Behaviour and figures are those of FoundationDB's client.
 */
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
} from '../../core/ports.js';
import { deferred } from '../deferred.js';
import { ReadCache } from '../../database-client/read-cache.js';
import { CLEARED_KEY_BYTES_MAX, MUTATION_BYTES, RANGE_BYTES } from '../../database-client/sizes.js';
import { BROKEN_PROMISE, TRANSACTION_INVALID_VERSION } from '../../database-client/stamp-codes.js';
import { checkedOptions } from '../../database-client/transaction-options.js';
import { CommitWaiters } from './commit-waiters.js';
import { compareKeys, copyOf, type KeyRange, mergeRanges, pooledCopyOf } from './key-order.js';
import { checkBound, checkKey, checkOrder, checkRange, checkReadKey, checkWrite } from './legal.js';
import { LongReads, type Scan } from './long-reads.js';
import { splitPoints, storedBytes } from './range-sizes.js';
import { type ReadScope, readKey, readRange, readSelector } from './reads.js';
import { type Snapshot, tooOld, VERSION_LIFE_MICROS } from './snapshots.js';
import type { TransactionStore } from './transaction-store.js';
import { WriteBuffer } from './write-buffer.js';

const RETRY_DELAY_MICROS_FIRST: Micros = 10_000;

type Phase = 'open' | 'committing' | 'committed';

export class EmbeddedTransaction implements Transaction {
  readonly snapshot: ReadTransaction;
  readonly #store: TransactionStore;
  readonly #options: Required<TransactionOptions>;
  #phase: Phase = 'open';
  /** Why the transaction is unusable: it was cancelled or timed out. */
  #failure: DatabaseError | undefined;
  /** The error of the first invalid write. Later writes have no effect, and every read and the commit fail with it. */
  #invalidWrite: DatabaseError | undefined;
  /** The error of the first failed read. The commit fails with it. */
  #readFailure: unknown;
  /** Reads under way. A commit waits for them. */
  readonly #reading = new Set<Promise<unknown>>();
  #cache = new ReadCache();
  #nextWriteConflicts = true;
  /** Number of resets. Work from before a reset must not continue after it. */
  #generation = 0;
  #startedAt: Micros;
  #retries = 0;
  #delayMicros = RETRY_DELAY_MICROS_FIRST;
  #wantedVersion: number | undefined;
  #held: Snapshot | undefined;
  #heldSince: Micros = 0;
  #buffer = new WriteBuffer();
  #reads: KeyRange[] = [];
  #writeConflicts: KeyRange[] = [];
  readonly #waiters = new CommitWaiters();
  readonly #longReads = new LongReads();
  /** The approximate size. It counts repeated writes of a key every time, as FoundationDB's client does. */
  #bytes = 0;
  #committedVersion: number | undefined;
  /** End waits when the transaction is cancelled, reset or timed out. */
  readonly #interrupts = new Set<(error: DatabaseError) => void>();

  constructor(store: TransactionStore, options: TransactionOptions) {
    this.#store = store;
    this.#options = checkedOptions(options);
    this.#startedAt = store.clock.monotonicMicros();
    this.snapshot = {
      get: (key) => this.#read(true, (scope) => readKey(scope, key)),
      getKey: (selector) => this.#scan(true, (scope) => readSelector(scope, selector)),
      getRange: (begin, end, rangeOptions) => this.#scan(true, (scope) => readRange(scope, begin, end, rangeOptions)),
    };
  }

  get(key: Bytes): Promise<Bytes | undefined> {
    return this.#read(false, (scope) => readKey(scope, key));
  }

  getKey(selector: KeySelector): Promise<Bytes> {
    return this.#scan(false, (scope) => readSelector(scope, selector));
  }

  getRange(begin: Bytes | KeySelector, end: Bytes | KeySelector, options?: RangeOptions): Promise<RangeResult> {
    return this.#scan(false, (scope) => readRange(scope, begin, end, options));
  }

  set(key: Bytes, value: Bytes): void {
    this.#write((conflicts) => {
      checkWrite(key, value);
      this.#growByWrite(key, value.length, conflicts);
      this.#buffer.set(copyOf(key), pooledCopyOf(value), conflicts);
      for (const watch of this.#waiters.watchesOf(key)) watch.sees(value);
    });
  }

  clear(key: Bytes): void {
    this.#write((conflicts) => {
      checkReadKey(key);
      if (key.length > CLEARED_KEY_BYTES_MAX) return;
      this.#grow((conflicts ? 2 : 1) * (RANGE_BYTES + 2 * key.length + 1));
      this.#buffer.clear(copyOf(key), conflicts);
      for (const watch of this.#waiters.watchesOf(key)) watch.sees(undefined);
    });
  }

  clearRange(begin: Bytes, end: Bytes): void {
    this.#write((conflicts) => {
      checkRange(begin, end);
      const bytes = begin.length + end.length;
      this.#grow(MUTATION_BYTES + bytes + (conflicts ? RANGE_BYTES + bytes : 0));
      this.#buffer.clearRange(copyOf(begin), copyOf(end), conflicts);
      for (const watch of this.#waiters.watchesOf({ begin, end })) watch.sees(undefined);
    });
  }

  atomic(operation: AtomicOperation, key: Bytes, operand: Bytes): void {
    this.#write((conflicts) => {
      checkWrite(key, operand);
      this.#growByWrite(key, operand.length, conflicts && operation !== 'set-versionstamped-key');
      this.#buffer.atomic(operation, copyOf(key), copyOf(operand), conflicts, this.#held?.version ?? 0);
      for (const watch of this.#waiters.watchesOf(key)) watch.fire();
    });
  }

  watch(key: Bytes): Watch {
    try {
      this.#refuseUnlessOpen();
      if (!checkKey(key)) throw new DatabaseError(code.keyTooLarge, `a key of ${key.length} bytes is too long`);
      const value = readKey(this.#scope(this.#generation, false), key);
      const watch = this.#store.newWatch(copyOf(key), value);
      this.#waiters.add(watch);
      return watch;
    } catch (error) {
      const changed = Promise.reject<void>(error);
      // A program may ignore the promise, whose rejection must not count as unhandled.
      changed.catch(() => undefined);
      return { changed, cancel: () => undefined };
    }
  }

  addReadConflictRange(begin: Bytes, end: Bytes): void {
    checkOrder(begin, end);
    this.#write(() => {
      checkBound(end);
      this.#dependOn({ begin: copyOf(begin), end: copyOf(end) });
    });
  }

  addWriteConflictRange(begin: Bytes, end: Bytes): void {
    checkOrder(begin, end);
    this.#write(() => {
      checkBound(end);
      if (compareKeys(begin, end) === 0) return;
      this.#grow(RANGE_BYTES + begin.length + end.length);
      this.#writeConflicts.push({ begin: copyOf(begin), end: copyOf(end) });
    });
  }

  nextWriteNoWriteConflictRange(): void {
    this.#nextWriteConflicts = false;
  }

  async getApproximateSize(): Promise<number> {
    if (this.#invalidWrite !== undefined) throw this.#invalidWrite;
    return this.#bytes;
  }

  getEstimatedRangeSizeBytes(begin: Bytes, end: Bytes): Promise<number> {
    return this.#look((scope) => storedBytes(scope, begin, end));
  }

  getRangeSplitPoints(begin: Bytes, end: Bytes, chunkBytes: number): Promise<readonly Bytes[]> {
    return this.#look((scope) => splitPoints(scope, begin, end, chunkBytes));
  }

  async getReadVersion(): Promise<number> {
    // Unlike every other read, this one is allowed during the commit.
    if (this.#invalidWrite !== undefined) throw this.#invalidWrite;
    this.#refuseWhenFailed();
    return this.#takeSnapshot().version;
  }

  setReadVersion(version: number): void {
    this.#write(() => {
      if (this.#held !== undefined || this.#wantedVersion !== undefined) {
        throw new DatabaseError(code.readVersionAlreadySet, 'the transaction has a read version already; set it before the first read');
      }
      if (!Number.isSafeInteger(version) || version < 1) {
        throw new DatabaseError(code.versionInvalid, `a read version must be an integer of at least 1, is ${version}`);
      }
      this.#wantedVersion = version;
    });
  }

  async commit(): Promise<void> {
    this.#refuseUnlessOpen();
    this.#phase = 'committing';
    const generation = this.#generation;
    try {
      await this.#commit(generation);
    } catch (error) {
      // After a reset, the snapshot belongs to the next attempt.
      if (this.#generation !== generation) throw error;
      this.#waiters.failStamp(TRANSACTION_INVALID_VERSION, 'its commit has failed');
      this.#drop(error);
      throw error;
    }
  }

  async #commit(generation: number): Promise<void> {
    if (this.#readFailure === undefined && this.#reading.size > 0) {
      await this.#interruptible(Promise.all(this.#reading));
      if (this.#generation !== generation) throw reset();
    }
    if (this.#readFailure !== undefined) throw this.#readFailure;
    if (this.#buffer.mutations.length === 0 && this.#writeConflicts.length === 0) return this.#finish(-1, undefined);
    const limit = this.#options.sizeLimit;
    const reads = mergeRanges(this.#reads);
    const bytes = this.#buffer.commitBytes([...reads, ...this.#writeConflicts]);
    if (bytes > limit) {
      throw new DatabaseError(
        code.transactionTooLarge,
        `the transaction has ${bytes} bytes of writes and conflict ranges, the limit is ${limit}`,
      );
    }
    const outcome = this.#store.commit({
      readVersion: reads.length === 0 ? undefined : this.#liveSnapshot().version,
      reads,
      mutations: this.#buffer.mutations,
      writeConflicts: this.#writeConflicts,
      wanted: () => this.#generation === generation && this.#failure === undefined,
    });
    const { version, stamp } = await this.#interruptible(outcome);
    if (this.#generation !== generation) throw reset();
    this.#finish(version, stamp);
  }

  committedVersion(): number {
    if (this.#committedVersion === undefined) {
      throw new DatabaseError(code.clientInvalidOperation, 'the transaction has not committed, so it has no version');
    }
    return this.#committedVersion;
  }

  versionstamp(): Promise<Bytes> {
    this.#refuseUnlessOpen();
    return this.#waiters.versionstamp();
  }

  async onError(error: unknown): Promise<void> {
    this.#refuseWhenFailed();
    // The database cannot handle an error that the program itself threw.
    if (!(error instanceof DatabaseError)) throw error;
    const { retryLimit, retryDelayMicrosMax } = this.#options;
    if (!error.retryable || (retryLimit >= 0 && this.#retries >= retryLimit)) {
      this.cancel();
      throw error;
    }
    this.#retries++;
    const delay = Math.min(this.#delayMicros, retryDelayMicrosMax);
    this.#delayMicros = Math.min(this.#delayMicros * 2, retryDelayMicrosMax);
    this.#startOver();
    const generation = this.#generation;
    // Random, so that transactions that conflicted do not retry together.
    await this.#interruptible(this.#store.clock.sleep(delay === 0 ? 0 : this.#store.random.int(delay)));
    if (this.#generation !== generation) throw reset();
  }

  reset(): void {
    this.#failure = undefined;
    this.#retries = 0;
    this.#delayMicros = RETRY_DELAY_MICROS_FIRST;
    this.#startedAt = this.#store.clock.monotonicMicros();
    this.#interrupt(reset());
    this.#startOver();
  }

  cancel(): void {
    this.#fail(new DatabaseError(code.transactionCancelled, 'the transaction was cancelled'));
  }

  #scan<T>(snapshotOnly: boolean, scan: (scope: ReadScope) => Scan<T>): Promise<T> {
    return this.#read(snapshotOnly, (scope) => this.#longReads.run(scan(scope), () => scope.pause()));
  }

  /** Starts the read at once. Its result counts only if the attempt has not ended. */
  async #read<T>(snapshotOnly: boolean, read: (scope: ReadScope) => Promise<T> | T): Promise<T> {
    this.#refuseUnlessOpen();
    const generation = this.#generation;
    const reading = deferred<void>();
    this.#reading.add(reading.promise);
    try {
      const answer = await read(this.#scope(generation, snapshotOnly));
      this.#refuseUnlessIn(generation);
      return answer;
    } catch (error) {
      // Codes from 2000 are wrong arguments, which are found before anything is read.
      const counts = this.#generation === generation && (!(error instanceof DatabaseError) || error.code < 2_000);
      if (counts) this.#readFailure ??= error;
      throw error;
    } finally {
      this.#reading.delete(reading.promise);
      reading.resolve();
    }
  }

  /** Reads the newest stored items, independent of the transaction. */
  async #look<T>(look: (scope: ReadScope) => Promise<T>): Promise<T> {
    this.#refuseUnlessOpen();
    const generation = this.#generation;
    const snapshot = this.#store.newestSnapshot();
    const pause = async (): Promise<void> => {
      await this.#store.clock.sleep(0);
      this.#refuseUnlessIn(generation);
    };
    try {
      return await look({ ...this.#scope(generation, true), snapshot: () => snapshot, pause });
    } finally {
      this.#store.release(snapshot);
    }
  }

  /** FoundationDB's client reports an invalid write only at the next read or at the commit. */
  #write(write: (conflicts: boolean) => void): void {
    if (this.#invalidWrite !== undefined) return;
    try {
      if (this.#phase !== 'open') throw this.#usedDuringCommit();
      const conflicts = this.#nextWriteConflicts;
      this.#nextWriteConflicts = true;
      this.#longReads.completeAll();
      write(conflicts);
    } catch (error) {
      if (!(error instanceof DatabaseError)) throw error;
      this.#invalidWrite = error;
    }
  }

  #scope(generation: number, snapshotOnly: boolean): ReadScope {
    return {
      records: this.#store.records,
      buffer: this.#buffer,
      cache: this.#cache,
      snapshot: () => this.#takeSnapshot(),
      dependOn: (range) => {
        if (!snapshotOnly) this.#dependOn(range);
      },
      pause: async () => {
        await this.#store.clock.sleep(0);
        this.#refuseUnlessIn(generation);
        this.#liveSnapshot();
      },
    };
  }

  /** Takes a snapshot at the first call. */
  #takeSnapshot(): Snapshot {
    if (this.#held !== undefined) return this.#liveSnapshot();
    this.#held = this.#wantedVersion === undefined ? this.#store.newestSnapshot() : this.#store.snapshotAt(this.#wantedVersion);
    this.#heldSince = this.#held.takenAt;
    return this.#held;
  }

  #liveSnapshot(): Snapshot {
    const held = this.#held;
    if (held === undefined) return this.#takeSnapshot();
    if (this.#store.clock.monotonicMicros() - this.#heldSince >= VERSION_LIFE_MICROS) throw tooOld();
    return held;
  }

  #dependOn(range: KeyRange): void {
    for (const part of this.#buffer.dependentParts(range)) {
      const last = this.#reads.at(-1);
      // Repeated reads of a key must not grow the list.
      if (last !== undefined && compareKeys(last.begin, part.begin) === 0 && compareKeys(last.end, part.end) === 0) continue;
      this.#reads.push(part);
      this.#grow(RANGE_BYTES + part.begin.length + part.end.length);
    }
  }

  #grow(bytes: number): void {
    this.#bytes += bytes;
  }

  #growByWrite(key: Bytes, valueBytes: number, conflicts: boolean): void {
    this.#grow(MUTATION_BYTES + key.length + valueBytes + (conflicts ? RANGE_BYTES + 2 * key.length + 1 : 0));
  }

  #finish(version: number, stamp: Bytes | undefined): void {
    this.#phase = 'committed';
    this.#committedVersion = version;
    for (const watch of this.#waiters.committed(stamp)) this.#store.activate(watch);
    this.#releaseSnapshot();
  }

  /** Starts again, but keeps the number of retries, the delay and the time-out. */
  #startOver(): void {
    this.#generation++;
    this.#phase = 'open';
    this.#invalidWrite = undefined;
    this.#readFailure = undefined;
    this.#cache = new ReadCache();
    this.#nextWriteConflicts = true;
    this.#buffer = new WriteBuffer();
    this.#reads = [];
    this.#writeConflicts = [];
    this.#bytes = 0;
    this.#committedVersion = undefined;
    this.#wantedVersion = undefined;
    this.#waiters.failStamp(BROKEN_PROMISE, 'it was reset or retried');
    this.#drop(new DatabaseError(code.transactionCancelled, 'the transaction was reset or retried'));
  }

  #drop(why: unknown): void {
    this.#waiters.fail(why);
    this.#longReads.abandon();
    this.#releaseSnapshot();
  }

  #releaseSnapshot(): void {
    if (this.#held !== undefined) this.#store.release(this.#held);
    this.#held = undefined;
  }

  #fail(failure: DatabaseError): void {
    this.#failure ??= failure;
    this.#interrupt(this.#failure);
    this.#drop(this.#failure);
  }

  #interrupt(error: DatabaseError): void {
    for (const wake of this.#interrupts) wake(error);
  }

  #refuseWhenFailed(): void {
    this.#store.refuseWhenClosed();
    const { timeoutMicros } = this.#options;
    if (this.#failure === undefined && timeoutMicros > 0 && this.#store.clock.monotonicMicros() - this.#startedAt >= timeoutMicros) {
      this.#fail(timedOut(timeoutMicros, this.#store.stall));
    }
    if (this.#failure !== undefined) throw this.#failure;
  }

  #refuseUnlessOpen(): void {
    this.#store.refuseWhenClosed();
    if (this.#invalidWrite !== undefined) throw this.#invalidWrite;
    if (this.#phase !== 'open') throw this.#usedDuringCommit();
    this.#refuseWhenFailed();
  }

  /** Any use after `commit` has begun ends the transaction. Its commit fails too, but may have been applied all the same. */
  #usedDuringCommit(): DatabaseError {
    const error = new DatabaseError(
      code.usedDuringCommit,
      'the transaction was used while or after it committed, which fails a commit in progress; reset it to use it again',
    );
    if (this.#failure === undefined) this.#fail(error);
    return error;
  }

  #refuseUnlessIn(generation: number): void {
    this.#refuseWhenFailed();
    if (this.#generation !== generation) throw reset();
  }

  /** The result of the work, or the error of a cancellation, reset or time-out that comes first. */
  async #interruptible<T>(work: Promise<T>): Promise<T> {
    const interrupted = deferred<never>();
    const wake = (error: DatabaseError): void => interrupted.reject(error);
    this.#interrupts.add(wake);
    const { timeoutMicros } = this.#options;
    const left = this.#startedAt + timeoutMicros - this.#store.clock.monotonicMicros();
    const timer =
      timeoutMicros > 0
        ? this.#store.clock.after(Math.max(left, 0), () => this.#fail(timedOut(timeoutMicros, this.#store.stall)))
        : undefined;
    try {
      return await Promise.race([work, interrupted.promise]);
    } finally {
      timer?.cancel();
      this.#interrupts.delete(wake);
    }
  }
}

const reset = (): DatabaseError => new DatabaseError(code.transactionCancelled, 'the transaction was reset meanwhile');

const timedOut = (micros: Micros, stall: string | undefined): DatabaseError =>
  new DatabaseError(
    code.transactionTimedOut,
    `the transaction took longer than its ${micros} µs${stall === undefined ? '' : `: ${stall}`}`,
  );
