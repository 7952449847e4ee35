/**
 * The npm package `foundationdb` for simulated processes: its lowest layer, over the simulated database of the run. The package itself is a
 * native addon.
 */
import {
  type AtomicOperation,
  type Database,
  DatabaseError,
  databaseErrorCode,
  type KeySelector,
  type ReadTransaction,
  type StreamingMode,
  type Transaction,
  type TransactionOptions,
} from '../core/ports.js';

/** Codes of FoundationDB's `fdb.options`. */
const MUTATIONS: Readonly<Record<number, AtomicOperation>> = {
  2: 'add',
  6: 'bit-and',
  7: 'bit-or',
  8: 'bit-xor',
  9: 'append-if-fits',
  12: 'max',
  13: 'min',
  14: 'set-versionstamped-key',
  15: 'set-versionstamped-value',
  16: 'byte-min',
  17: 'byte-max',
  20: 'compare-and-clear',
};
const MODES: readonly StreamingMode[] = ['want-all', 'iterator', 'exact', 'small', 'medium', 'large', 'serial'];
/** `want-all` is -2. */
const FIRST_MODE = -2;
const NEXT_WRITE_NO_WRITE_CONFLICT_RANGE = 30;
const MICROS_PER_MILLI = 1_000;
const VERSION_BYTES = 8;

const OPTIONS: Readonly<Record<number, (value: number) => TransactionOptions>> = {
  500: (millis) => ({ timeoutMicros: millis * MICROS_PER_MILLI }),
  501: (retryLimit) => ({ retryLimit }),
  502: (millis) => ({ retryDelayMicrosMax: millis * MICROS_PER_MILLI }),
  503: (sizeLimit) => ({ sizeLimit }),
};

const versionBytes = (version: number): Buffer => {
  const bytes = Buffer.alloc(VERSION_BYTES);
  bytes.writeBigInt64BE(BigInt(version));
  return bytes;
};

const invalid = (what: string): DatabaseError => new DatabaseError(databaseErrorCode.clientInvalidOperation, what);

class SnapshotReads {
  readonly #reads: () => ReadTransaction;

  constructor(reads: () => ReadTransaction) {
    this.#reads = reads;
  }

  async get(key: Uint8Array): Promise<Buffer | undefined> {
    const value = await this.#reads().get(key);
    return value === undefined ? undefined : Buffer.from(value);
  }

  async getKey(selector: KeySelector): Promise<Buffer | undefined> {
    const key = await this.#reads().getKey(selector);
    return key.length === 0 ? undefined : Buffer.from(key);
  }

  async getRangeNative(
    begin: KeySelector,
    end: KeySelector,
    limit: number,
    _targetBytes: number,
    mode: number,
    iteration: number,
    reverse: boolean,
  ): Promise<{ readonly results: readonly (readonly [Buffer, Buffer])[]; readonly more: boolean }> {
    const options = { limit, reverse, iteration, mode: MODES[mode - FIRST_MODE] ?? 'want-all' };
    const { items, more } = await this.#reads().getRange(begin, end, options);
    return { results: items.map(({ key, value }) => [Buffer.from(key), Buffer.from(value)] as const), more };
  }
}

class NativeTransaction extends SnapshotReads {
  readonly #database: Database;
  #options: TransactionOptions = {};
  /** Begun at the first use, because its options come one by one. */
  #begun: Transaction | undefined;

  constructor(database: Database) {
    super(() => this.#own);
    this.#database = database;
  }

  get #own(): Transaction {
    this.#begun ??= this.#database.transaction(this.#options);
    return this.#begun;
  }

  setOption(option: number, value = 0): void {
    const set = OPTIONS[option];
    if (set !== undefined) this.#options = { ...this.#options, ...set(value) };
    else if (option === NEXT_WRITE_NO_WRITE_CONFLICT_RANGE) this.#own.nextWriteNoWriteConflictRange();
    else throw new DatabaseError(databaseErrorCode.invalidOptionValue, `the simulated database has no transaction option ${option}`);
  }

  snapshot(): SnapshotReads {
    return new SnapshotReads(() => this.#own.snapshot);
  }

  set(key: Uint8Array, value: Uint8Array): void {
    this.#own.set(key, value);
  }

  clear(key: Uint8Array): void {
    this.#own.clear(key);
  }

  clearRange(begin: Uint8Array, end: Uint8Array): void {
    this.#own.clearRange(begin, end);
  }

  atomicOpNative(operation: number, key: Uint8Array, operand: Uint8Array): void {
    const mutation = MUTATIONS[operation];
    if (mutation === undefined) throw new DatabaseError(databaseErrorCode.invalidMutationType, `there is no mutation ${operation}`);
    this.#own.atomic(mutation, key, operand);
  }

  watch(key: Uint8Array): { readonly promise: Promise<boolean>; cancel(): void } {
    const watch = this.#own.watch(key);
    return { promise: watch.changed.then(() => true), cancel: () => watch.cancel() };
  }

  addReadConflictRange(begin: Uint8Array, end: Uint8Array): void {
    this.#own.addReadConflictRange(begin, end);
  }

  addWriteConflictRange(begin: Uint8Array, end: Uint8Array): void {
    this.#own.addWriteConflictRange(begin, end);
  }

  getApproximateSize(): Promise<number> {
    return this.#own.getApproximateSize();
  }

  getEstimatedRangeSizeBytes(begin: Uint8Array, end: Uint8Array): Promise<number> {
    return this.#own.getEstimatedRangeSizeBytes(begin, end);
  }

  async getRangeSplitPoints(begin: Uint8Array, end: Uint8Array, chunkBytes: number): Promise<readonly Buffer[]> {
    return (await this.#own.getRangeSplitPoints(begin, end, chunkBytes)).map((key) => Buffer.from(key));
  }

  async getReadVersion(): Promise<Buffer> {
    return versionBytes(await this.#own.getReadVersion());
  }

  setReadVersion(version: Buffer): void {
    this.#own.setReadVersion(Number(version.readBigInt64BE()));
  }

  getCommittedVersion(): Buffer {
    return versionBytes(this.#own.committedVersion());
  }

  getVersionstamp(): { readonly promise: Promise<Buffer> } {
    return { promise: this.#own.versionstamp().then((stamp) => Buffer.from(stamp)) };
  }

  rawCommit(): Promise<void> {
    return this.#own.commit();
  }

  rawOnError(code: number): Promise<void> {
    return this.#own.onError(new DatabaseError(code, 'the transaction failed'));
  }

  rawReset(): void {
    this.#begun?.reset();
    this.#begun = undefined;
    this.#options = {};
  }

  rawCancel(): void {
    this.#own.cancel();
  }
}

type Hold = () => () => void;

/** As in the package, a pending call keeps the process running. */
function holding<T extends object>(calls: T, hold: Hold): T {
  const held = (result: unknown): unknown => {
    if (result instanceof SnapshotReads) return holding(result, hold);
    return result instanceof Promise ? result.finally(hold()) : result;
  };
  return new Proxy(calls, {
    get(target, name): unknown {
      const member: unknown = Reflect.get(target, name);
      return typeof member === 'function' ? (...args: unknown[]) => held(Reflect.apply(member, target, args)) : member;
    },
  });
}

/** What `require('foundationdb')` returns. Every cluster file leads to the one database of the simulation. */
export function foundationdb(database: Database, hold: Hold): object {
  let selected: number | undefined;
  return {
    FDBError: DatabaseError,
    setAPIVersion(version: number): void {
      if (selected !== undefined && selected !== version) throw invalid(`API version ${selected} was selected already`);
      selected = version;
    },
    open: () => ({
      rawCreateTransaction: () => holding(new NativeTransaction(database), hold),
      close: () => undefined,
    }),
  };
}
