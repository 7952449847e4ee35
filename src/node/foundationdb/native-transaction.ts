/** A transaction of the native addon, over the simulated database. As there, integers have 32 bits, and a range read returns one batch. */
import type { RunningProcess } from '../../core/environment.js';
import {
  DatabaseError,
  databaseErrorCode as code,
  type KeySelector,
  type ReadTransaction,
  type Transaction,
  type TransactionOptions,
} from '../../core/ports.js';
import type { Caveat } from '../../core/run.js';
import { MODE_CODES, MUTATION_CODES } from '../../database-client/native-codes.js';
import { refuse } from '../refusals.js';
import { NEXT_WRITE_NO_WRITE_CONFLICT_RANGE, transactionOption } from './options.js';
import type { Callback, Results } from './results.js';

type Value = string | Uint8Array;
type Selector = [key: Value, orEqual: boolean, offset: number];
type RangeLimits = [limit: number, targetBytes: number, mode: number, iteration: number];
/** Undefined if the caller gave a callback. */
type Result<T> = Promise<T> | undefined;

const RANGE_LIMITS_INVALID = 2012;
const VERSION_BYTES = 8;
/** By default, a watch that ends with one of these resolves to false. */
const ORDINARY_ENDS: readonly number[] = [code.operationCancelled, code.transactionCancelled, code.notCommitted];

const LATE_OPTION: Caveat = {
  id: 'foundationdb/late-option',
  text: 'A program changed a timeout or limit of a FoundationDB transaction after its first use, which has no effect here. Set it before the first read or write.',
};

const bytesOf = (value: Value): Uint8Array => (value instanceof Uint8Array ? value : Buffer.from(value));
const selectorOf = (...[key, orEqual, offset]: Selector): KeySelector => ({ key: bytesOf(key), orEqual, offset: offset | 0 });

const nameOf = <Name extends string>(codes: Readonly<Record<Name, number>>, wanted: number): Name | undefined =>
  (Object.keys(codes) as Name[]).find((name) => codes[name] === wanted);

function versionBytes(version: number): Buffer {
  const bytes = Buffer.alloc(VERSION_BYTES);
  bytes.writeBigInt64BE(BigInt(version));
  return bytes;
}

export class NativeTransaction {
  readonly #running: RunningProcess;
  readonly #results: Results;
  readonly #defaults: TransactionOptions;
  #options: TransactionOptions;
  #sinceMicros: number;
  /** Begun at the first use, because its options come one by one. */
  #begun: Transaction | undefined;

  constructor(running: RunningProcess, results: Results, defaults: TransactionOptions) {
    this.#running = running;
    this.#results = results;
    this.#defaults = defaults;
    this.#options = defaults;
    this.#sinceMicros = running.platform.clock.monotonicMicros();
  }

  get #own(): Transaction {
    this.#begun ??= this.#begin();
    return this.#begun;
  }

  /** The timeout counts from the creation or the last reset. */
  #begin(): Transaction {
    const { clock, database } = this.#running.platform;
    const { timeoutMicros = 0 } = this.#options;
    const leftMicros = Math.max(1, this.#sinceMicros + timeoutMicros - clock.monotonicMicros());
    return database.transaction({ ...this.#options, timeoutMicros: timeoutMicros === 0 ? 0 : leftMicros });
  }

  #reads(isSnapshot: boolean): ReadTransaction {
    return isSnapshot ? this.#own.snapshot : this.#own;
  }

  setOption(option: number, value: unknown): void {
    if (option === NEXT_WRITE_NO_WRITE_CONFLICT_RANGE) return this.#own.nextWriteNoWriteConflictRange();
    const options = { ...this.#options, ...this.#results.now(() => transactionOption(this.#running, option, value)) };
    if (this.#begun === undefined) this.#options = options;
    else if (JSON.stringify(options) !== JSON.stringify(this.#options)) this.#running.caveat(LATE_OPTION);
  }

  get(key: Value, isSnapshot: boolean, callback?: Callback<Buffer | undefined>): Result<Buffer | undefined> {
    return this.#results.of(async () => {
      const value = await this.#reads(isSnapshot).get(bytesOf(key));
      return value && Buffer.from(value);
    }, callback);
  }

  getKey(key: Value, orEqual: boolean, offset: number, isSnapshot: boolean): Result<Buffer> {
    return this.#results.of(async () => Buffer.from(await this.#reads(isSnapshot).getKey(selectorOf(key, orEqual, offset))));
  }

  getRange(...args: [...Selector, ...Selector, ...RangeLimits, isSnapshot: boolean, reverse: boolean]): Result<object> {
    const [beginKey, beginOrEqual, beginOffset, endKey, endOrEqual, endOffset, ...rest] = args;
    // A batch may always be shorter or longer than `targetBytes`.
    const [givenLimit, _targetBytes, modeCode, iteration, isSnapshot, reverse] = rest;
    const begin = selectorOf(beginKey, beginOrEqual, beginOffset);
    const end = selectorOf(endKey, endOrEqual, endOffset);
    return this.#results.of(async () => {
      const limit = givenLimit | 0;
      if (limit < -1) throw new DatabaseError(RANGE_LIMITS_INVALID, `the limit ${givenLimit} of a range does not fit into 32 bits`);
      const mode = nameOf(MODE_CODES, modeCode);
      if (mode === undefined) throw new DatabaseError(code.clientInvalidOperation, `there is no streaming mode ${modeCode}`);
      const options = { limit: Math.max(limit, 0), reverse, iteration, mode: mode === 'want-all' ? 'serial' : mode };
      const { items, more } = await this.#reads(isSnapshot).getRange(begin, end, options);
      return { results: items.map(({ key, value }) => [Buffer.from(key), Buffer.from(value)]), more };
    });
  }

  set(key: Value, value: Value): void {
    this.#own.set(bytesOf(key), bytesOf(value));
  }

  clear(key: Value): void {
    this.#own.clear(bytesOf(key));
  }

  clearRange(begin: Value, end: Value): void {
    this.#own.clearRange(bytesOf(begin), bytesOf(end));
  }

  atomicOp(operation: number, key: Value, operand: Value): void {
    this.#results.now(() => {
      const mutation = nameOf(MUTATION_CODES, operation);
      if (mutation === undefined) throw new DatabaseError(code.invalidMutationType, `there is no mutation ${operation}`);
      this.#own.atomic(mutation, bytesOf(key), bytesOf(operand));
    });
  }

  watch(key: Value, ignoresOrdinaryEnds: boolean): { readonly promise: Result<boolean>; cancel(): void } {
    const watch = this.#own.watch(bytesOf(key));
    const ended = (error: DatabaseError): boolean => {
      if (ignoresOrdinaryEnds && ORDINARY_ENDS.includes(error.code)) return false;
      throw error;
    };
    return { promise: this.#results.of(() => watch.changed.then(() => true, ended)), cancel: () => watch.cancel() };
  }

  addReadConflictRange(begin: Value, end: Value): void {
    this.#results.now(() => this.#own.addReadConflictRange(bytesOf(begin), bytesOf(end)));
  }

  addWriteConflictRange(begin: Value, end: Value): void {
    this.#results.now(() => this.#own.addWriteConflictRange(bytesOf(begin), bytesOf(end)));
  }

  getApproximateSize(): Result<number> {
    return this.#results.of(() => this.#own.getApproximateSize());
  }

  getEstimatedRangeSizeBytes(begin: Value, end: Value): Result<number> {
    return this.#results.of(() => this.#own.getEstimatedRangeSizeBytes(bytesOf(begin), bytesOf(end)));
  }

  getRangeSplitPoints(begin: Value, end: Value, chunkBytes: number): Result<readonly Buffer[]> {
    return this.#results.of(async () => {
      const keys = await this.#own.getRangeSplitPoints(bytesOf(begin), bytesOf(end), chunkBytes);
      return keys.map((key) => Buffer.from(key));
    });
  }

  getAddressesForKey(): never {
    return refuse(this.#running, 'the FoundationDB function getAddressesForKey');
  }

  getReadVersion(callback?: Callback<Buffer>): Result<Buffer> {
    return this.#results.of(() => this.#own.getReadVersion().then(versionBytes), callback);
  }

  setReadVersion(version: Buffer): void {
    this.#own.setReadVersion(Number(version.readBigInt64BE()));
  }

  getCommittedVersion(): Buffer {
    return this.#results.now(() => versionBytes(this.#own.committedVersion()));
  }

  /** The stamp of a transaction that never commits must not keep the process running. */
  getVersionstamp(callback?: Callback<Buffer>): Result<Buffer> {
    return this.#results.unheld(async () => Buffer.from(await this.#own.versionstamp()), callback);
  }

  commit(callback?: Callback<void>): Result<void> {
    return this.#results.of(() => this.#own.commit(), callback);
  }

  onError(errorCode: number, callback?: Callback<void>): Result<void> {
    return this.#results.of(() => this.#own.onError(new DatabaseError(errorCode, 'the transaction failed')), callback);
  }

  reset(): void {
    this.#begun?.reset();
    // The reset has started its timeout again.
    this.#begun?.cancel();
    this.#begun = undefined;
    this.#options = this.#defaults;
    this.#sinceMicros = this.#running.platform.clock.monotonicMicros();
  }

  cancel(): void {
    this.#own.cancel();
  }
}
