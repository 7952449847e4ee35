/** The Database port on FoundationDB, through the npm package `foundationdb`. Semantics, limits and error codes are FoundationDB's own. */
import {
  type AtomicOperation,
  type Bytes,
  type Database,
  DatabaseError,
  databaseErrorCode as code,
  type KeySelector,
  keySelector,
  PortError,
  type RangeOptions,
  type RangeResult,
  type ReadTransaction,
  type Transaction,
  type TransactionOptions,
  type Watch,
} from '../core/ports.js';
import {
  type FdbDatabase,
  type FdbKeySelector,
  type FdbModule,
  type FdbTransaction,
  findClusterFile,
  loadFdbModule,
} from './fdb-module.js';
import { MODE_CODES, MUTATION_CODES } from '../database-client/native-codes.js';
import { INT32_MAX } from '../database-client/sizes.js';
import { PendingCalls } from './fdb-calls.js';
import { checkedOptions } from '../database-client/transaction-options.js';
import { messageOf } from '../core/values.js';

export interface FoundationDatabaseOptions {
  /** Path of the cluster file. By default that of `FDB_CLUSTER_FILE`, or else the system's. */
  readonly clusterFile?: string;
  /** 710 by default. Version 2.0.1 of the package accepts at most 720, and the installed client library must support it too. */
  readonly apiVersion?: number;
  /** The package, if it is loaded already. */
  readonly module?: FdbModule;
}

/** The oldest that has everything used here. Every client from 7.1 on accepts it. */
export const API_VERSION = 710;
/** The newest that version 2.0.1 of the package accepts, whichever client library is installed. */
const PACKAGE_API_VERSION_MAX = 720;

/** No transaction can step over so many keys. The client adds to an offset, so this stays well within its 32 bits. */
const OFFSET_MAX = 2 ** 30;

/** Codes from FoundationDB's `fdb.options`. */
const OPTION = {
  nextWriteNoWriteConflictRange: 30,
  timeoutMillis: 500,
  retryLimit: 501,
  retryDelayMillisMax: 502,
  sizeLimit: 503,
} as const;

/**
 * Opens a cluster. The first read connects to it. Errors: PortError `unavailable` when the package or the client library is missing or too
 * old, DatabaseError 1515 when there is no cluster file.
 */
export async function openFoundationDatabase(options: FoundationDatabaseOptions = {}): Promise<Database> {
  const module = options.module ?? (await loadFdbModule());
  const clusterFile = findClusterFile(options.clusterFile);
  const apiVersion = options.apiVersion ?? API_VERSION;
  try {
    module.setAPIVersion(apiVersion, apiVersion);
  } catch (error) {
    const [reason = ''] = reasonOf(error).split('\n');
    throw new PortError(
      'unavailable',
      `FoundationDB's client refuses API version ${apiVersion}: ${reason}; ${versionAdvice(apiVersion, reason)}`,
    );
  }
  try {
    return new FoundationDatabase(module.open(clusterFile));
  } catch (error) {
    throw translated(error);
  }
}

function versionAdvice(apiVersion: number, reason: string): string {
  if (reason.includes('already initialized')) return 'a process has only one API version, so set apiVersion to that one';
  if (apiVersion > PACKAGE_API_VERSION_MAX) {
    return `set apiVersion to at most ${PACKAGE_API_VERSION_MAX}, the limit of the npm package foundationdb 2.0.1, or leave it out; newer clusters accept older API versions`;
  }
  return `install foundationdb-clients of version ${Math.floor(apiVersion / 100)}.${Math.floor(apiVersion / 10) % 10} or later`;
}

class FoundationDatabase implements Database {
  readonly #database: FdbDatabase;
  readonly calls = new PendingCalls();
  #closed: Promise<void> | undefined;

  constructor(database: FdbDatabase) {
    this.#database = database;
  }

  transaction(options: TransactionOptions = {}): Transaction {
    this.refuseWhenClosed();
    // Each option is a call into the client, so defaults are left out.
    const given = Object.entries(checkedOptions(options)).filter(([name]) => Reflect.get(options, name) !== undefined);
    return new FoundationTransaction(this, this.#database.rawCreateTransaction(), Object.fromEntries(given));
  }

  close(): Promise<void> {
    this.#closed ??= this.calls.cancelAll().then(() => this.#database.close());
    return this.#closed;
  }

  /** Runs a call of this transaction, which `close` cancels and waits for. */
  call<T>(native: FdbTransaction, work: () => Promise<T>): Promise<T> {
    return attempt(() => {
      this.refuseWhenClosed();
      return this.calls.add(work(), () => native.rawCancel());
    });
  }

  refuseWhenClosed(): void {
    if (this.#closed !== undefined) throw new DatabaseError(code.operationCancelled, 'the database is closed');
  }
}

/** Runs a call of one transaction. */
type Caller = <T>(work: () => Promise<T>) => Promise<T>;

/** Reads with or without conflict ranges. */
class Reads implements ReadTransaction {
  constructor(
    readonly call: Caller,
    readonly native: FdbTransaction,
  ) {}

  get(key: Bytes): Promise<Bytes | undefined> {
    return this.call(async () => {
      const value = await this.native.get(buffer(key));
      return value === undefined || value === null ? undefined : plain(value);
    });
  }

  getKey(selector: KeySelector): Promise<Bytes> {
    return this.call(async () => {
      const key = await this.native.getKey(nativeSelector(selector));
      if (key === undefined) return new Uint8Array(0);
      // System keys come after the ordinary key space. The port reports them as its end.
      return key[0] === 0xff ? Uint8Array.of(0xff) : plain(key);
    });
  }

  getRange(begin: Bytes | KeySelector, end: Bytes | KeySelector, options: RangeOptions = {}): Promise<RangeResult> {
    const { limit = 0, reverse = false, mode = 'want-all', iteration = 1 } = options;
    return this.call(async () => {
      if (!Number.isSafeInteger(limit) || limit < 0) {
        throw new DatabaseError(code.clientInvalidOperation, `the limit of a range must be an integer of at least 0, is ${limit}`);
      }
      const from = nativeSelector(asSelector(begin));
      const to = nativeSelector(asSelector(end));
      // In the client, `want-all` ends after 80 KB, and a further call would see what the transaction has written meanwhile. Only `exact` has
      // no limit in bytes, and it needs one in items.
      const wantsAll = mode === 'want-all';
      const rows = wantsAll && limit === 0 ? INT32_MAX : Math.min(limit, INT32_MAX);
      const modeCode = MODE_CODES[wantsAll ? 'exact' : mode];
      const { results, more } = await this.native.getRangeNative(from, to, rows, 0, modeCode, Math.min(iteration, INT32_MAX), reverse);
      return { items: results.map(([key, value]) => ({ key: plain(key), value: plain(value) })), more };
    });
  }
}

class FoundationTransaction implements Transaction {
  readonly snapshot: ReadTransaction;
  readonly #database: FoundationDatabase;
  readonly #native: FdbTransaction;
  readonly #options: TransactionOptions;
  readonly #reads: ReadTransaction;
  readonly #ask: Caller = (work) => this.#database.call(this.#native, work);
  #committed = false;

  constructor(database: FoundationDatabase, native: FdbTransaction, options: TransactionOptions) {
    this.#database = database;
    this.#native = native;
    this.#options = options;
    this.#reads = new Reads(this.#ask, native);
    this.snapshot = new Reads(this.#ask, native.snapshot());
    this.#setOptions();
  }

  get(key: Bytes): Promise<Bytes | undefined> {
    return this.#reads.get(key);
  }

  getKey(selector: KeySelector): Promise<Bytes> {
    return this.#reads.getKey(selector);
  }

  getRange(begin: Bytes | KeySelector, end: Bytes | KeySelector, options?: RangeOptions): Promise<RangeResult> {
    return this.#reads.getRange(begin, end, options);
  }

  set(key: Bytes, value: Bytes): void {
    this.#write(() => this.#native.set(buffer(key), buffer(value)));
  }

  clear(key: Bytes): void {
    this.#write(() => this.#native.clear(buffer(key)));
  }

  clearRange(begin: Bytes, end: Bytes): void {
    this.#write(() => this.#native.clearRange(buffer(begin), buffer(end)));
  }

  atomic(operation: AtomicOperation, key: Bytes, operand: Bytes): void {
    this.#write(() => this.#native.atomicOpNative(MUTATION_CODES[operation], buffer(key), buffer(operand)));
  }

  watch(key: Bytes): Watch {
    const watch = this.#write(() => this.#native.watch(buffer(key), { throwAllErrors: true }));
    const changed = attempt(async () => void (await this.#database.calls.add(watch.promise, () => watch.cancel())));
    // A program may ignore the promise, whose rejection must not count as unhandled.
    changed.catch(() => undefined);
    return { changed, cancel: () => watch.cancel() };
  }

  addReadConflictRange(begin: Bytes, end: Bytes): void {
    this.#write(() => this.#native.addReadConflictRange(buffer(begin), buffer(end)));
  }

  addWriteConflictRange(begin: Bytes, end: Bytes): void {
    this.#write(() => this.#native.addWriteConflictRange(buffer(begin), buffer(end)));
  }

  nextWriteNoWriteConflictRange(): void {
    this.#write(() => this.#native.setOption(OPTION.nextWriteNoWriteConflictRange));
  }

  getApproximateSize(): Promise<number> {
    return this.#ask(() => this.#native.getApproximateSize());
  }

  getEstimatedRangeSizeBytes(begin: Bytes, end: Bytes): Promise<number> {
    return this.#ask(() => this.#native.getEstimatedRangeSizeBytes(buffer(begin), buffer(end)));
  }

  getRangeSplitPoints(begin: Bytes, end: Bytes, chunkBytes: number): Promise<readonly Bytes[]> {
    return this.#ask(async () => {
      if (!Number.isSafeInteger(chunkBytes) || chunkBytes < 1) {
        throw new DatabaseError(code.clientInvalidOperation, `the size of a chunk is a positive integer, not ${chunkBytes}`);
      }
      return (await this.#native.getRangeSplitPoints(buffer(begin), buffer(end), chunkBytes)).map(plain);
    });
  }

  getReadVersion(): Promise<number> {
    return this.#ask(async () => versionOf(await this.#native.getReadVersion()));
  }

  setReadVersion(version: number): void {
    const bytes = Buffer.alloc(8);
    // The client refuses -1, like every invalid write, at the next read or at the commit.
    bytes.writeBigInt64BE(BigInt(Number.isSafeInteger(version) ? version : -1));
    this.#write(() => this.#native.setReadVersion(bytes));
  }

  commit(): Promise<void> {
    return this.#ask(async () => {
      await this.#native.rawCommit();
      this.#committed = true;
    });
  }

  committedVersion(): number {
    if (!this.#committed) throw new DatabaseError(code.clientInvalidOperation, 'the transaction has not committed, so it has no version');
    return versionOf(this.#native.getCommittedVersion());
  }

  versionstamp(): Promise<Bytes> {
    // `close` does not wait for it: the client leaves the stamp of a cancelled transaction pending.
    const stamp = attempt(async () => plain(await this.#write(() => this.#native.getVersionstamp()).promise));
    // A program that retries may ignore the promise of the failed attempt, whose rejection must not count as unhandled.
    stamp.catch(() => undefined);
    return stamp;
  }

  async onError(error: unknown): Promise<void> {
    this.#database.refuseWhenClosed();
    if (!(error instanceof DatabaseError)) throw error;
    this.#committed = false;
    try {
      await this.#ask(() => this.#native.rawOnError(error.code));
    } catch (failure) {
      throw failure instanceof DatabaseError && failure.code === error.code ? error : failure;
    }
    // A retry keeps the timeout, the retry limit and the retry delay, but clears the size limit.
    this.#setOption(OPTION.sizeLimit, this.#options.sizeLimit);
  }

  reset(): void {
    this.#committed = false;
    this.#write(() => this.#native.rawReset());
    // An explicit reset clears all options of a transaction.
    this.#setOptions();
  }

  cancel(): void {
    this.#native.rawCancel();
  }

  #setOptions(): void {
    const { timeoutMicros, retryLimit, retryDelayMicrosMax, sizeLimit } = this.#options;
    this.#setOption(OPTION.timeoutMillis, timeoutMicros === undefined ? undefined : Math.ceil(timeoutMicros / 1_000));
    this.#setOption(OPTION.retryLimit, retryLimit);
    this.#setOption(OPTION.retryDelayMillisMax, retryDelayMicrosMax === undefined ? undefined : Math.ceil(retryDelayMicrosMax / 1_000));
    this.#setOption(OPTION.sizeLimit, sizeLimit);
  }

  #setOption(option: number, value: number | undefined): void {
    if (value !== undefined) this.#write(() => this.#native.setOption(option, value));
  }

  #write<T>(work: () => T): T {
    this.#database.refuseWhenClosed();
    try {
      return work();
    } catch (error) {
      throw translated(error);
    }
  }
}

async function attempt<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw translated(error);
  }
}

/** Converts errors of FoundationDB. Others stay as they are. */
function translated(error: unknown): unknown {
  if (error instanceof DatabaseError || !(error instanceof Error) || !('code' in error) || typeof error.code !== 'number') return error;
  return new DatabaseError(error.code, error.message);
}

const reasonOf = (error: unknown): string => messageOf(error);

/** The same bytes as a Buffer, without a copy. */
const buffer = (bytes: Bytes): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

/** A copy that is not a Buffer, because `slice` of a Buffer shares its bytes. */
const plain = (bytes: Buffer): Bytes => new Uint8Array(bytes);

const versionOf = (bytes: Buffer): number => Number(bytes.readBigInt64BE(0));

const asSelector = (bound: Bytes | KeySelector): KeySelector =>
  bound instanceof Uint8Array ? keySelector.firstGreaterOrEqual(bound) : bound;

const nativeSelector = ({ key, orEqual, offset }: KeySelector): FdbKeySelector => ({
  key: buffer(key),
  orEqual,
  offset: Math.max(-OFFSET_MAX, Math.min(offset, OFFSET_MAX)),
  _isKeySelector: true,
});
