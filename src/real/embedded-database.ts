/**
 * The Database port on LMDB, for machines without a FoundationDB server. All processes on a machine that open the same directory share one
 * store. LMDB provides snapshots, a single writer and durable commits. This file adds optimistic conflict detection: a commit holds LMDB's
 * write lock, compares its reads with the writes of later commits (`embedded/commit-log.ts`), applies its mutations and appends its own
 * writes to that log. Commits that wait for the lock share one sync of the disk.
 *
 * A process that dies with the lock releases it (robust mutex). A process that is stopped with it (SIGSTOP) blocks the commits of all
 * others until it continues. The file is mapped into memory, so it must be on a local file system.
 */
import type { RootDatabase } from 'lmdb';
import {
  type Bytes,
  type Clock,
  type Database,
  DatabaseError,
  databaseErrorCode as code,
  type Micros,
  type Random,
  type Transaction,
  type TransactionOptions,
} from '../core/ports.js';
import { type Deferred, deferred } from './deferred.js';
import { applyOperation } from './embedded/atomics.js';
import { ConflictWindow, coarsened, decodeEntry, encodeEntry, wallMicrosOf, type WrittenKeys } from './embedded/commit-log.js';
import { type OpenStore, openStore, PAGE_BYTES } from './embedded/open-store.js';
import { borrow, type ByteStore, Records, sealed, unsealed } from './embedded/records.js';
import { Snapshots, tooOld, VERSION_LIFE_MICROS } from './embedded/snapshots.js';
import { EmbeddedTransaction } from './embedded/transaction.js';
import type { CommitOutcome, CommitRequest, PendingWatch, TransactionStore } from './embedded/transaction-store.js';
import { Watches } from './embedded/watches.js';
import { stampedWith } from './embedded/write-buffer.js';
import { messageOf } from '../core/values.js';

export interface EmbeddedDatabaseOptions {
  /** Directory of the store, created if missing. Processes with the same directory share the store. */
  readonly directory: string;
  readonly clock: Clock;
  readonly random: Random;
  /** Largest size of all keys and values. 16 GiB by default. The file grows to about twice this size and never shrinks. */
  readonly bytesMax?: number;
  /** Interval at which watches look for changes by other processes. 10 ms by default. */
  readonly watchPollMicros?: Micros;
}

const BYTES_MAX = 16 * 1024 ** 3;
const WATCH_POLL_MICROS: Micros = 10_000;
const FORMAT = 1;
const COMMITS_A_BATCH = 256;
const COMMITS_WAITING_MAX = 10_000;
/** Twice the age of the oldest transaction, because wall clocks may jump. */
const LOG_LIFE_MICROS: Micros = 2 * VERSION_LIFE_MICROS;
const LOG_ENTRIES_MAX = 100_000;
const STALE_READERS_CHECK_MICROS: Micros = 1_000_000;

const formatKey = Buffer.from('format');
const versionKey = Buffer.from('version');
/** Size of all stored keys and records. */
const bytesKey = Buffer.from('bytes');
/** Log entries up to this version may have been deleted. */
const floorKey = Buffer.from('floor');

/** Opens the store. Throws `DatabaseError`: 1510 when the files cannot be used, 1522 when they are damaged or have another format. */
export function openEmbeddedDatabase(options: EmbeddedDatabaseOptions): Database {
  const { directory, bytesMax = BYTES_MAX } = options;
  if (!Number.isSafeInteger(bytesMax) || bytesMax < 64 * PAGE_BYTES) {
    throw new DatabaseError(code.invalidOptionValue, `bytesMax must be an integer of at least ${64 * PAGE_BYTES}, is ${bytesMax}`);
  }
  let files: OpenStore;
  try {
    files = openStore(directory, bytesMax);
  } catch (error) {
    if (error instanceof DatabaseError) throw error;
    throw new DatabaseError(code.ioError, `cannot open the store in ${directory}: ${reasonOf(error)}`);
  }
  try {
    return new EmbeddedDatabase(files, options);
  } catch (error) {
    void files.close();
    throw error;
  }
}

interface WaitingCommit extends Deferred<CommitOutcome> {
  readonly request: CommitRequest;
}

type Applied = { readonly outcome: CommitOutcome; readonly writes: readonly WrittenKeys[] } | { readonly error: DatabaseError };

class EmbeddedDatabase implements Database, TransactionStore {
  readonly clock: Clock;
  readonly random: Random;
  readonly records: Records;
  readonly #root: RootDatabase;
  readonly #closeFiles: OpenStore['close'];
  readonly #meta: ByteStore;
  readonly #log: ByteStore;
  readonly #snapshots: Snapshots;
  readonly #watches: Watches;
  readonly #bytesMax: number;
  #window: ConflictWindow;
  #waiting: WaitingCommit[] = [];
  #committing: Promise<void> | undefined;
  #staleReadersCheckedAt: Micros;
  #closed: Promise<void> | undefined;

  constructor({ root, meta, log, data, close }: OpenStore, options: EmbeddedDatabaseOptions) {
    this.clock = options.clock;
    this.random = options.random;
    this.#root = root;
    this.#bytesMax = options.bytesMax ?? BYTES_MAX;
    this.#closeFiles = close;
    this.#meta = meta;
    this.#log = log;
    this.records = new Records(data);
    this.#staleReadersCheckedAt = this.clock.monotonicMicros();
    const format = this.#number(formatKey);
    if (format === undefined) this.#root.transactionSync(() => this.#setNumber(formatKey, FORMAT));
    else if (format !== FORMAT) {
      throw new DatabaseError(
        code.fileCorrupt,
        `the store in ${options.directory} has format ${format}, this program reads format ${FORMAT}`,
      );
    }
    this.#window = new ConflictWindow(this.#number(floorKey) ?? 0);
    this.#snapshots = new Snapshots(root, this.clock, (snapshot) => this.#number(versionKey, snapshot) ?? 0);
    this.#watches = new Watches({
      clock: this.clock,
      pollMicros: options.watchPollMicros ?? WATCH_POLL_MICROS,
      newest: () => this.#snapshots.newest(),
      release: (snapshot) => this.#snapshots.release(snapshot),
      value: (key, snapshot) => this.records.get(key, snapshot.lmdb),
    });
  }

  transaction(options: TransactionOptions = {}): Transaction {
    this.refuseWhenClosed();
    return new EmbeddedTransaction(this, options);
  }

  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  refuseWhenClosed(): void {
    if (this.#closed !== undefined) throw closedError();
  }

  newestSnapshot() {
    return this.#snapshots.newest();
  }

  snapshotAt(version: number) {
    return this.#snapshots.at(version);
  }

  release(snapshot: Parameters<Snapshots['release']>[0]): void {
    this.#snapshots.release(snapshot);
  }

  newWatch(key: Bytes): PendingWatch {
    return this.#watches.make(key);
  }

  activate(watch: PendingWatch, value: Bytes | undefined): void {
    this.#watches.activate(watch, value);
  }

  commit(request: CommitRequest): Promise<CommitOutcome> {
    if (this.#waiting.length >= COMMITS_WAITING_MAX) {
      throw new DatabaseError(
        code.processBehind,
        `${COMMITS_WAITING_MAX} commits are waiting for the disk, which is the limit; try again later`,
      );
    }
    const waiting = { request, ...deferred<CommitOutcome>() };
    this.#waiting.push(waiting);
    this.#committing ??= this.#commitAll();
    return waiting.promise;
  }

  async #close(): Promise<void> {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const { reject } of waiting) reject(closedError());
    this.#watches.close();
    await this.#committing;
    this.#snapshots.close();
    await this.#closeFiles();
  }

  async #commitAll(): Promise<void> {
    // Waits one microtask, so that all commits of this turn share the first sync.
    await Promise.resolve();
    while (this.#waiting.length > 0) await this.#commitBatch(this.#waiting.splice(0, COMMITS_A_BATCH));
    this.#committing = undefined;
  }

  async #commitBatch(batch: readonly WaitingCommit[]): Promise<void> {
    let applied: readonly Applied[] | undefined;
    try {
      await this.#root.childTransaction(() => {
        applied = this.#applyAll(batch);
      });
    } catch (error) {
      // The window may contain commits that were not applied. It is read again from the log.
      this.#window = new ConflictWindow(0);
      const cause = await causeOf(error);
      if (applied === undefined && batch.length > 1) {
        // A damaged record or a full store may concern only one transaction, so each is tried alone.
        for (const one of batch) await this.#commitBatch([one]);
        return;
      }
      const failure = commitFailure(cause, applied !== undefined);
      for (const { reject } of batch) reject(failure);
      return;
    }
    for (const [i, { resolve, reject }] of batch.entries()) {
      const one = applied?.[i];
      if (one === undefined) reject(new DatabaseError(code.ioError, 'the commit was not applied'));
      else if ('error' in one) reject(one.error);
      else resolve(one.outcome);
    }
    this.#watches.look();
  }

  /** Runs inside LMDB's write transaction. An exception rolls back the whole batch. */
  #applyAll(batch: readonly WaitingCommit[]): readonly Applied[] {
    const floor = this.#number(floorKey) ?? 0;
    this.#readLog(floor);
    const bytesBefore = this.#number(bytesKey) ?? 0;
    this.records.growth = 0;
    const before = this.#window.newest;
    const wallMicros = this.clock.wallMicros();
    const applied = batch.map(({ request }) => {
      const growthBefore = this.records.growth;
      const one = this.#judgeAndApply(request, floor, this.#window.newest + 1);
      if ('error' in one) return one;
      this.#refuseWhenFull(bytesBefore + this.records.growth, this.records.growth - growthBefore);
      const entry = { version: one.outcome.version, wallMicros, writes: coarsened(one.writes) };
      const key = numberBytes(entry.version);
      this.#log.putSync(key, sealed(key, encodeEntry(entry)));
      this.#window.add(entry);
      return one;
    });
    if (this.#window.newest > before) {
      this.#setNumber(versionKey, this.#window.newest);
      this.#setNumber(bytesKey, bytesBefore + this.records.growth);
      this.#prune(floor, wallMicros, 2 * batch.length + 8);
      this.#dropStaleReaders();
    }
    return applied;
  }

  #judgeAndApply(request: CommitRequest, floor: number, version: number): Applied {
    if (!request.wanted())
      return { error: new DatabaseError(code.transactionCancelled, 'the transaction was cancelled before its commit') };
    if (request.readVersion !== undefined) {
      if (request.readVersion < floor) return { error: tooOld() };
      if (this.#window.conflicts(request.readVersion, request.reads)) {
        return { error: new DatabaseError(code.notCommitted, 'another transaction has changed keys that this one read') };
      }
    }
    const stamp = Buffer.alloc(10);
    stamp.writeBigUInt64BE(BigInt(version), 0);
    const writes = this.#apply(request, stamp);
    const watchedValues = request.watchedKeys.map((key) => this.records.get(key));
    return { outcome: { version, stamp: new Uint8Array(stamp), watchedValues }, writes };
  }

  #apply({ mutations, writeConflicts }: CommitRequest, stamp: Bytes): readonly WrittenKeys[] {
    const writes: WrittenKeys[] = [...writeConflicts];
    for (const mutation of mutations) {
      switch (mutation.do) {
        case 'set':
          this.records.put(mutation.key, mutation.value);
          if (mutation.conflicts) writes.push({ begin: mutation.key });
          break;
        case 'clear':
          this.records.remove(mutation.key);
          if (mutation.conflicts) writes.push({ begin: mutation.key });
          break;
        case 'clear-range':
          this.records.removeRange(mutation);
          if (mutation.conflicts) writes.push({ begin: mutation.begin, end: mutation.end });
          break;
        case 'atomic': {
          const { operation, operand } = mutation;
          const key = operation === 'set-versionstamped-key' ? stampedWith(mutation.key, stamp) : mutation.key;
          if (operation === 'set-versionstamped-key') {
            this.records.put(key, operand);
          } else if (operation === 'set-versionstamped-value') {
            this.records.put(key, stampedWith(operand, stamp));
          } else {
            const value = applyOperation(operation, this.records.get(key), operand);
            if (value === undefined) this.records.remove(key);
            else this.records.put(key, value);
          }
          if (mutation.conflicts) writes.push({ begin: key });
          break;
        }
      }
    }
    return writes;
  }

  /** A transaction that shrinks the store is always allowed. */
  #refuseWhenFull(bytes: number, grownBytes: number): void {
    if (bytes <= this.#bytesMax || grownBytes <= 0) return;
    throw new DatabaseError(
      code.ioError,
      `the store is full: with this transaction it would have ${bytes} bytes, and \`bytesMax\` is ${this.#bytesMax}; delete keys or raise the limit`,
    );
  }

  /** Reads the commits of other processes since the last batch. */
  #readLog(floor: number): void {
    const newest = this.#number(versionKey) ?? 0;
    if (this.#window.newest < floor) this.#window = new ConflictWindow(floor);
    this.#window.dropThrough(floor);
    if (this.#window.newest === newest) return;
    const start = numberBytes(this.#window.newest + 1);
    for (const { key, value } of this.#log.getRange({ start, end: numberBytes(newest + 1) })) {
      const version = bytesNumber(key);
      if (version !== this.#window.newest + 1) break;
      this.#window.add(decodeEntry(version, unsealed(key, value)));
    }
    if (this.#window.newest !== newest) {
      throw new DatabaseError(code.fileCorrupt, `the commit log ends at version ${this.#window.newest}, the store is at ${newest}`);
    }
  }

  /** Deletes log entries that no transaction can need, at most `entriesMax`. */
  #prune(floor: number, now: Micros, entriesMax: number): void {
    let kept = floor;
    for (const { key, value } of this.#log.getRange({ start: numberBytes(floor + 1), limit: entriesMax })) {
      const version = bytesNumber(key);
      // An entry from the future was written before the wall clock was set back. Its age is unknown, so it counts as old.
      const age = Math.abs(now - wallMicrosOf(unsealed(key, value)));
      if (age < LOG_LIFE_MICROS && this.#window.newest - version < LOG_ENTRIES_MAX) break;
      kept = version;
    }
    if (kept === floor) return;
    for (let version = floor + 1; version <= kept; version++) this.#log.removeSync(numberBytes(version));
    this.#setNumber(floorKey, kept);
  }

  /** Snapshots of a killed process would keep LMDB from reusing pages. */
  #dropStaleReaders(): void {
    const now = this.clock.monotonicMicros();
    if (now - this.#staleReadersCheckedAt < STALE_READERS_CHECK_MICROS) return;
    this.#staleReadersCheckedAt = now;
    this.#root.readerCheck();
  }

  #number(name: Buffer, snapshot?: Parameters<Records['get']>[1]): number | undefined {
    const record = borrow(this.#meta, name, snapshot);
    return record === undefined ? undefined : bytesNumber(Buffer.from(unsealed(name, record)));
  }

  #setNumber(name: Buffer, value: number): void {
    this.#meta.putSync(name, sealed(name, numberBytes(value)));
  }
}

function numberBytes(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(8);
  bytes.writeBigUInt64BE(BigInt(value), 0);
  return bytes;
}

const bytesNumber = (bytes: Buffer): number => Number(bytes.readBigUInt64BE(0));

const reasonOf = (error: unknown): string => messageOf(error);

const closedError = (): DatabaseError => new DatabaseError(code.operationCancelled, 'the database is closed');

/** The binding reports the cause of a failed commit as a promise in a field of its error. */
async function causeOf(error: unknown): Promise<unknown> {
  if (!(error instanceof Error) || !('commitError' in error)) return error;
  return Promise.resolve(error.commitError).catch((cause: unknown) => cause);
}

/** The error for the transactions of a failed batch. */
function commitFailure(error: unknown, applied: boolean): DatabaseError {
  if (error instanceof DatabaseError) return error;
  // LMDB rolls back failures before the sync. After a failed sync, the batch may or may not be on disk.
  return applied
    ? new DatabaseError(code.commitUnknownResult, `the disk failed during the commit, which may have been applied: ${reasonOf(error)}`)
    : new DatabaseError(code.ioError, `nothing was written: ${reasonOf(error)}`);
}
