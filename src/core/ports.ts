/**
 * Everything that a program may use of the world. A program that touches the world only through a `Platform` runs unchanged in the
 * simulator (`src/sim`) and on a real machine (`src/real`).
 */
import { checkOptions, type OptionNames } from './options.js';
import type { Sandboxes } from './sandbox-port.js';
import type { Services } from './service-port.js';
import type { Bytes, Micros } from './units.js';

export * from './sandbox-port.js';
export * from './service-port.js';
export type { Bytes, Micros };

/** The name of a node; also its network address. */
export type NodeId = string;

/** A pending callback. */
export interface Timer {
  /** The callback never runs after this. A second call does nothing. */
  cancel(): void;
}

/** The two clocks of a node, and timers. */
export interface Clock {
  /** Microseconds since the Unix epoch by the node's wall clock, which may be wrong, jump, and go backwards. */
  wallMicros(): Micros;
  /** Microseconds by the node's monotonic clock. It never goes backwards. Its origin is arbitrary, and it may drift. */
  monotonicMicros(): Micros;
  /** Resolves when at least `micros` have passed on the monotonic clock. */
  sleep(micros: Micros): Promise<void>;
  /** Calls back once, when at least `micros` have passed on the monotonic clock. */
  after(micros: Micros, callback: () => void): Timer;
  /**
   * Runs synchronous work without side effects, or stops it after about `micros` and returns undefined. Simulated clocks lack this, since
   * work takes none of their time.
   */
  computeWithin?<T>(micros: Micros, work: () => T): T | undefined;
}

/** Randomness. Every decision is an integer or a ratio of integers, so that it is the same on every machine. */
export interface Random {
  /** A uniform integer in `[0, bound)`. Throws RangeError unless `1 <= bound <= 2^53 - 1`. */
  int(bound: number): number;
  /** A uniform integer in `[min, max]`, both inclusive. */
  between(min: number, max: number): number;
  /** True in `numerator` of `denominator` cases. */
  chance(numerator: number, denominator: number): boolean;
  /** One of the items. Throws RangeError if there are none. */
  pick<T>(items: readonly T[]): T;
  /** A new array with the same items in random order. */
  shuffle<T>(items: readonly T[]): T[];
  /** `length` random bytes. */
  bytes(length: number): Uint8Array;
  /** An independent stream, named by the path of labels to it. Draws from it do not change this stream. */
  fork(label: string): Random;
}

/**
 * Longest message that a transport accepts, in bytes.
 * @example
 * if (bytes.length <= MESSAGE_BYTES_MAX) host.transport.send('server', bytes);
 */
export const MESSAGE_BYTES_MAX = 16 * 1024 * 1024;

/** Called with each complete message whose checksum matches. The handler owns the bytes. */
export type MessageHandler = (from: NodeId, bytes: Uint8Array) => void;

/** Messages between nodes. They may be lost, reordered, or delivered twice. */
export interface Transport {
  readonly self: NodeId;
  /**
   * Sends a message and does not learn whether it arrives. Throws `PortError` `too-large` above MESSAGE_BYTES_MAX and `closed` after
   * `close`.
   */
  send(to: NodeId, bytes: Uint8Array): void;
  /** Sets the only handler. Throws `PortError` `in-use` if there is one already. */
  listen(handler: MessageHandler): void;
  /** Sets the only handler that learns of each failed attempt to connect. Absent in a transport without connections. */
  onUnreachable?(handler: (peer: NodeId) => void): void;
  close(): Promise<void>;
}

/** Why a disk operation failed, by its POSIX name. */
export type DiskErrorCode =
  'EIO' | 'ENOSPC' | 'EROFS' | 'ENOENT' | 'EEXIST' | 'EMFILE' | 'EBADF' | 'EINVAL' | 'EISDIR' | 'ENOTDIR' | 'ENOTEMPTY';

/** How a file is opened: `read` (must exist), `write` (read and write, created when absent), `create` (must not exist). */
export type OpenMode = 'read' | 'write' | 'create';

/**
 * Files with the guarantees of POSIX. Written data is durable after `sync` of the file. A new, renamed or removed name is durable after
 * `syncDirectory` of its directory. Paths are relative, with `/`; `..` is EINVAL. Failures are `PortError` with a DiskErrorCode.
 */
export interface Disk {
  open(path: string, mode: OpenMode): Promise<DiskFile>;
  /** Replaces `to` atomically for readers. Durable only after `syncDirectory`. */
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  /** Creates the directory and its parents. Existing ones are not an error. */
  makeDirectory(path: string): Promise<void>;
  /** The names in a directory, sorted by code unit. ENOENT if there is no such directory. */
  list(directory: string): Promise<readonly string[]>;
  syncDirectory(directory: string): Promise<void>;
}

/** An open file. After `close` every call fails with EBADF. */
export interface DiskFile {
  readonly path: string;
  /** Up to `length` bytes from `offset`. Returns fewer at the end of the file, or when the disk reads short. */
  read(offset: number, length: number): Promise<Uint8Array>;
  /** Writes at `offset` and returns how many bytes were written, which may be fewer than given. A gap reads as zeroes. */
  write(offset: number, bytes: Uint8Array): Promise<number>;
  truncate(length: number): Promise<void>;
  /** Makes written data and length durable. After a failed sync the state of unsynced data is unknown. */
  sync(): Promise<void>;
  size(): Promise<number>;
  close(): Promise<void>;
}

export type PortErrorCode = DiskErrorCode | 'too-large' | 'closed' | 'in-use' | 'invalid-argument' | 'cancelled' | 'unavailable';

/**
 * A failure of a platform interface, with a code that programs may switch on.
 * @example
 * if (error instanceof PortError && error.code === 'ENOSPC') console.log('the disk is full');
 */
export class PortError extends Error {
  override readonly name = 'PortError';
  constructor(
    readonly code: PortErrorCode,
    message: string,
  ) {
    super(message);
  }
}

/**
 * Reads `length` bytes, or up to the end of the file, and repeats short reads.
 * @example
 * const content = await readFully(file, 0, await file.size());
 */
export async function readFully(file: DiskFile, offset: number, length: number): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  let got = 0;
  while (got < length) {
    const part = await file.read(offset + got, length - got);
    if (part.length === 0) break;
    parts.push(part);
    got += part.length;
  }
  if (parts.length === 1 && parts[0] !== undefined) return parts[0];
  const whole = new Uint8Array(got);
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}

/**
 * Writes all bytes, and repeats short writes. A write that makes no progress is EIO.
 * @example
 * await writeFully(file, 0, bytes);
 * await file.sync();
 */
export async function writeFully(file: DiskFile, offset: number, bytes: Uint8Array): Promise<void> {
  let done = 0;
  while (done < bytes.length) {
    const written = await file.write(offset + done, done === 0 ? bytes : bytes.subarray(done));
    if (written <= 0) throw new PortError('EIO', `write of ${file.path} at ${offset + done} made no progress`);
    done += written;
  }
}

/**
 * Selects a key relative to others, as in FoundationDB: from the last key `< key` (or `<= key` with `orEqual`), go `offset` keys forward.
 * `firstGreaterOrEqual(k)` is `{key: k, orEqual: false, offset: 1}`.
 */
export interface KeySelector {
  readonly key: Bytes;
  readonly orEqual: boolean;
  readonly offset: number;
}

/**
 * The key selectors of FoundationDB, for the bounds of a range.
 * @example
 * const begin = keySelector.firstGreaterThan(key);
 */
export const keySelector = {
  lastLessThan: (key: Bytes): KeySelector => ({ key, orEqual: false, offset: 0 }),
  lastLessOrEqual: (key: Bytes): KeySelector => ({ key, orEqual: true, offset: 0 }),
  firstGreaterThan: (key: Bytes): KeySelector => ({ key, orEqual: true, offset: 1 }),
  firstGreaterOrEqual: (key: Bytes): KeySelector => ({ key, orEqual: false, offset: 1 }),
} as const;

/** How much of a range one call returns, as the streaming modes of FoundationDB. `want-all` reads until limit or end. */
export type StreamingMode = 'want-all' | 'iterator' | 'exact' | 'small' | 'medium' | 'large' | 'serial';

export interface RangeOptions {
  /** Most items to return. There is no limit if it is 0 or absent, which mode `exact` refuses. */
  readonly limit?: number;
  readonly reverse?: boolean;
  readonly mode?: StreamingMode;
  /** Counts the calls of mode `iterator`, from 1. Later calls return more. */
  readonly iteration?: number;
}

export interface KeyValue {
  readonly key: Bytes;
  readonly value: Bytes;
}

export interface RangeResult {
  readonly items: readonly KeyValue[];
  /** True when the range may hold more than was returned. */
  readonly more: boolean;
}

/** Reads of a transaction at its read version, merged with its own writes. */
export interface ReadTransaction {
  get(key: Bytes): Promise<Bytes | undefined>;
  /** The key that the selector selects; the empty key or `0xFF` beyond the ends. */
  getKey(selector: KeySelector): Promise<Bytes>;
  getRange(begin: Bytes | KeySelector, end: Bytes | KeySelector, options?: RangeOptions): Promise<RangeResult>;
}

/** As in FoundationDB, little-endian integer operations pad or cut the stored value to the length of the operand. */
export type AtomicOperation =
  | 'add'
  | 'bit-and'
  | 'bit-or'
  | 'bit-xor'
  | 'append-if-fits'
  | 'max'
  | 'min'
  | 'byte-max'
  | 'byte-min'
  | 'compare-and-clear'
  | 'set-versionstamped-key'
  | 'set-versionstamped-value';

export interface Watch {
  /** Resolves when the value may have changed since the transaction. Rejects with 1101 when cancelled. */
  readonly changed: Promise<void>;
  cancel(): void;
}

/** A value above FoundationDB's maximum counts as that maximum: about 25 days, 2³¹ − 1 retries, or 10,000,000 bytes. */
export interface TransactionOptions {
  /** Longest duration of the transaction with all its retries, after which it fails with 1031. 0 is no limit. */
  readonly timeoutMicros?: Micros;
  /** How often `onError` retries before it throws. -1 is no limit. */
  readonly retryLimit?: number;
  /** Longest back-off between attempts; 1 s by default. */
  readonly retryDelayMicrosMax?: Micros;
  /**
   * Limit on the size of a commit in bytes, 10,000,000 by default. A larger one fails with 2101. Each write counts 52 to 68 bytes more than
   * its keys and value, depending on the release of FoundationDB.
   */
  readonly sizeLimit?: number;
}

const TRANSACTION_OPTIONS: OptionNames<TransactionOptions> = {
  timeoutMicros: true,
  retryLimit: true,
  retryDelayMicrosMax: true,
  sizeLimit: true,
};

/**
 * One optimistic transaction with the semantics of FoundationDB. Failures are `DatabaseError`.
 *
 * - An invalid write returns. The next read or the commit fails with its error, and later writes have no effect.
 * - After a failed read the commit fails too, even if the program caught the error.
 * - Any use after `commit` has begun fails with 2017. It fails that commit as well, which may have been applied all the same.
 * - A second read of a key or range sends no request to the database.
 */
export interface Transaction extends ReadTransaction {
  /** The same reads without read conflicts. */
  readonly snapshot: ReadTransaction;
  set(key: Bytes, value: Bytes): void;
  clear(key: Bytes): void;
  /** Clears `[begin, end)`. */
  clearRange(begin: Bytes, end: Bytes): void;
  atomic(operation: AtomicOperation, key: Bytes, operand: Bytes): void;
  /** Becomes active when this transaction commits. */
  watch(key: Bytes): Watch;
  addReadConflictRange(begin: Bytes, end: Bytes): void;
  addWriteConflictRange(begin: Bytes, end: Bytes): void;
  /** The next write does not conflict with transactions that have read its keys. A versionstamped key always does. */
  nextWriteNoWriteConflictRange(): void;
  /**
   * Lets the commit use this share of the space that a full database keeps in reserve, from 0 to 1. It holds for all attempts. Only the
   * embedded store has a reserve.
   */
  useReserve?(share: number): void;
  /** Bytes of the writes and conflict ranges so far. Each has an overhead, so this is more than the sum of keys and values. */
  getApproximateSize(): Promise<number>;
  /** Estimates the stored bytes of `[begin, end)` from a sample. It is inaccurate for less than 3 MB of small values. */
  getEstimatedRangeSizeBytes(begin: Bytes, end: Bytes): Promise<number>;
  /** Keys that divide `[begin, end)` into chunks of about this size. The first is `begin`, the last is `end`. */
  getRangeSplitPoints(begin: Bytes, end: Bytes, chunkBytes: number): Promise<readonly Bytes[]>;
  getReadVersion(): Promise<number>;
  setReadVersion(version: number): void;
  commit(): Promise<void>;
  /** The version at which it committed, -1 for a read-only one. Throws before the commit. */
  committedVersion(): number;
  /** The ten-byte versionstamp of the commit. Must be called before `commit`, and resolves after it. */
  versionstamp(): Promise<Bytes>;
  /** Waits and resets the transaction for another attempt if the error is retryable. Otherwise throws the error again. */
  onError(error: unknown): Promise<void>;
  /** Makes the transaction as new. Its reads, writes and watches are dropped. */
  reset(): void;
  /** Every pending and every later call fails with 1025. */
  cancel(): void;
}

/** An ordered, transactional key-value store: FoundationDB, the embedded store, or the simulated one. */
export interface Database {
  transaction(options?: TransactionOptions): Transaction;
  close(): Promise<void>;
}

/**
 * Error codes of FoundationDB that programs may meet.
 * @example
 * const isConflict = error instanceof DatabaseError && error.code === databaseErrorCode.notCommitted;
 */
export const databaseErrorCode = {
  transactionTooOld: 1007,
  futureVersion: 1009,
  notCommitted: 1020,
  commitUnknownResult: 1021,
  transactionCancelled: 1025,
  transactionTimedOut: 1031,
  tooManyWatches: 1032,
  watchesDisabled: 1034,
  accessedUnreadable: 1036,
  processBehind: 1037,
  databaseLocked: 1038,
  clusterVersionChanged: 1039,
  commitProxyMemoryLimitExceeded: 1042,
  batchTransactionThrottled: 1051,
  grvProxyMemoryLimitExceeded: 1078,
  operationCancelled: 1101,
  tagThrottled: 1213,
  proxyTagThrottled: 1223,
  ioError: 1510,
  noClusterFile: 1515,
  checksumFailed: 1520,
  fileCorrupt: 1522,
  clientInvalidOperation: 2000,
  keyOutsideLegalRange: 2004,
  invertedRange: 2005,
  invalidOptionValue: 2006,
  readVersionAlreadySet: 2010,
  versionInvalid: 2011,
  usedDuringCommit: 2017,
  invalidMutationType: 2018,
  noCommitVersion: 2021,
  transactionTooLarge: 2101,
  keyTooLarge: 2102,
  valueTooLarge: 2103,
  exactModeWithoutLimits: 2210,
} as const;

const RETRYABLE_NOT_COMMITTED: ReadonlySet<number> = new Set([1007, 1009, 1020, 1037, 1038, 1042, 1051, 1078, 1213, 1223, 1235, 1242]);
const MAYBE_COMMITTED: ReadonlySet<number> = new Set([1021, 1039]);

/**
 * A failure of the database, with the error code of FoundationDB.
 * @example
 * if (error instanceof DatabaseError && error.maybeCommitted) console.log('check before you retry');
 */
export class DatabaseError extends Error {
  override readonly name = 'DatabaseError';
  constructor(
    readonly code: number,
    message: string,
  ) {
    super(`${message} (${code})`);
  }
  /** The transaction may be tried again. It may have been applied already: see `maybeCommitted`. */
  get retryable(): boolean {
    return RETRYABLE_NOT_COMMITTED.has(this.code) || MAYBE_COMMITTED.has(this.code);
  }
  /** The transaction may have been applied. */
  get maybeCommitted(): boolean {
    return MAYBE_COMMITTED.has(this.code);
  }
}

/**
 * The retry loop of FoundationDB: runs the body in a transaction until it commits. The body may run many times. After 1021 it may run
 * although an earlier attempt was applied, so it must be idempotent or check first.
 * @example
 * await transact(host.database, async (transaction) => transaction.set(key, bytes));
 */
export async function transact<T>(
  database: Database,
  body: (transaction: Transaction) => Promise<T>,
  options?: TransactionOptions,
): Promise<T> {
  checkOptions('transact', options, TRANSACTION_OPTIONS);
  const transaction = database.transaction(options);
  for (;;) {
    try {
      const result = await body(transaction);
      await transaction.commit();
      return result;
    } catch (error) {
      await transaction.onError(error);
    }
  }
}

/** A value that an event may contain: plain JSON. */
export type TraceValue = string | number | boolean | null | readonly TraceValue[] | { readonly [key: string]: TraceValue };

/** An event that the program emits. Programs define their own unions of events. Those of Kelpie are in `src/kelpie/events/kelpie-events.ts`. */
export interface ProgramEvent {
  readonly type: string;
}

/** Telemetry. In production it feeds logs and metrics. In the simulator it feeds the trace that invariants check. */
export interface Tracer {
  /**
   * Fields must be plain JSON values. The event must not be changed afterwards.
   * @param error the message of an error, for reports. It is not part of the trace hash, since messages differ between versions of Node.
   */
  emit<Event extends ProgramEvent>(event: Event, error?: string): void;
  /** Adds to a counter. */
  count(name: string, amount?: number): void;
}

/**
 * Decides whether the program takes a rare but legal path at a buggify point this time, as in FoundationDB. Simulations sometimes do, so
 * they also test paths that production takes once a year.
 */
export type Buggify = (point: string) => boolean;

/**
 * For production: buggify points always return false.
 * @example
 * const inProduction = { ...platform, buggify: neverBuggify };
 */
export const neverBuggify: Buggify = () => false;

/** How a process learns that it should stop. */
export interface Lifecycle {
  /** Calls the handler once, on SIGTERM. The process ends when the promises of all handlers settle, or is killed at the time limit. */
  onStop(handler: () => Promise<void>): void;
}

/** All platform interfaces of a program. */
export interface Platform {
  readonly node: NodeId;
  readonly clock: Clock;
  readonly random: Random;
  readonly transport: Transport;
  readonly disk: Disk;
  readonly database: Database;
  readonly services: Services;
  readonly sandboxes: Sandboxes;
  readonly tracer: Tracer;
  readonly buggify: Buggify;
  readonly lifecycle: Lifecycle;
}

/** The program of a node. Resolves when the node has finished. A server normally never resolves. */
export type Program = (platform: Platform) => Promise<void>;
