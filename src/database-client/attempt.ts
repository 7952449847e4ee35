/**
 * One attempt of a transaction, from its first use to its commit: its read version, its reads and writes, and its outcome. A retry or a
 * reset starts a new attempt, and the old one can never commit.
 */
import { type AtomicOperation, type Bytes, type DatabaseError, databaseErrorCode as code, type RangeResult } from '../core/ports.js';
import { ReadCache } from './read-cache.js';
import { CLEARED_KEY_BYTES_MAX, MUTATION_BYTES, RANGE_BYTES } from './sizes.js';
import { KEY_BYTES_MAX, stampOffset, VALUE_BYTES_MAX, versionstamp } from './atomic.js';
import { earlier, fromBinary, KEYS_END, keyAfter, toBinary } from './binary.js';
import { databaseError, LazyError, TRANSACTION_INVALID_VERSION } from './codes.js';
import { commitBytes } from './commit-bytes.js';
import type { Committed } from './commit.js';
import type { Connection, Session, Waiter } from './connection.js';
import { type RangeQuery, RangeRead, type RangeReader } from './range-read.js';
import { RangeSet } from './range-set.js';
import { type Scan, type Selector, selectorStart, type Stretch } from './scan.js';
import { ClientWatch } from './watch.js';
import { type Overlay, resolvePending, WriteBuffer } from './write-buffer.js';

/** Limit on the pending watches of one client. Further ones fail with 1032. */
export const WATCHES_MAX = 10_000;

/** Shared by the attempts that have not written. Most never do. */
const NO_WRITES = new WriteBuffer();

export class Attempt implements RangeReader {
  readonly #connection: Connection;
  readonly #session: Session;
  readonly #sizeLimit: number;

  #writes = NO_WRITES;
  readonly #readPoints = new Set<string>();
  // Most transactions have neither.
  #readRanges: RangeSet | undefined;
  #writeRanges: RangeSet | undefined;
  #cache: ReadCache | undefined;
  #watches: ClientWatch[] | undefined;
  #approximateBytes = 0;
  #nextWriteConflicts = true;

  /** The error of every later call, once the attempt is abandoned. */
  #ending: LazyError | undefined;
  /** The error of the first invalid write. Later writes have no effect, and every read and the commit fail with it. */
  #invalidWrite: DatabaseError | undefined;

  /** Number of pending reads. A commit waits for them. */
  #reading = 0;
  /** The error of the first failed read. The commit fails with it. */
  #readFailure: DatabaseError | undefined;
  #commit: Waiter<void> | undefined;
  #committing = false;
  #committed: Committed | 'read-only' | undefined;
  #stampWaiters: Waiter<Bytes>[] | undefined;

  constructor(connection: Connection, sizeLimit: number) {
    this.#connection = connection;
    this.#session = connection.openSession();
    this.#sizeLimit = sizeLimit;
  }

  // ---- Read version

  getReadVersion(): Promise<number> {
    // Unlike every other read, this one is allowed during the commit.
    const refusal = this.#invalidWrite ?? this.#isOver();
    if (refusal !== undefined) return Promise.reject(refusal);
    return this.#session.getVersion();
  }

  setReadVersion(version: number): void {
    if (this.#invalidWrite !== undefined) return;
    if (this.#session.hasVersion) return this.#refuseWrite(code.readVersionAlreadySet);
    if (!Number.isSafeInteger(version) || version <= 0) return this.#refuseWrite(code.versionInvalid, `${version}`);
    this.#session.setVersion(version);
  }

  // ---- Reads

  get(key: Bytes, snapshot: boolean): Promise<Bytes | undefined> {
    const refusal = this.#refusal();
    if (refusal !== undefined) return Promise.reject(refusal);
    const name = toBinary(key);
    if (name >= KEYS_END) return Promise.reject(databaseError(code.keyOutsideLegalRange));
    // Such a key cannot exist.
    if (name.length > KEY_BYTES_MAX) return Promise.resolve(undefined);
    return this.#get(name, snapshot, true);
  }

  getKey(selector: Selector, snapshot: boolean): Promise<Bytes> {
    const refusal = this.#refusal();
    if (refusal !== undefined) return Promise.reject(refusal);
    if (selector.key > KEYS_END) return Promise.reject(databaseError(code.keyOutsideLegalRange));
    return this.#asRead(new RangeRead(this, this.#overlay(), snapshot).key(selector));
  }

  getRange(query: RangeQuery, snapshot: boolean): Promise<RangeResult> {
    const refusal = this.#refusal();
    if (refusal !== undefined) return Promise.reject(refusal);
    const { begin, end } = query;
    if (begin.key > KEYS_END || end.key > KEYS_END) return Promise.reject(databaseError(code.keyOutsideLegalRange));
    if (begin.offset >= end.offset && selectorStart(begin) >= selectorStart(end)) return Promise.resolve({ items: [], more: false });
    return this.#asRead(new RangeRead(this, this.#overlay(), snapshot).items(query));
  }

  /** What was read of the store. */
  get cache(): ReadCache {
    this.#cache ??= new ReadCache();
    return this.#cache;
  }

  ask(stretch: Stretch, reverse: boolean): Promise<Scan> {
    const over = this.#isOver();
    if (over !== undefined) return Promise.reject(over);
    return new Promise((resolve, reject) => this.#session.scan(stretch, reverse, { resolve, reject }));
  }

  readRange(overlay: Overlay | undefined, begin: string, end: string): void {
    const bound = earlier(end, KEYS_END);
    const parts = overlay === undefined ? [[begin, bound] as const] : overlay.unknown(begin, bound);
    for (const [from, to] of parts) {
      if (from >= to) continue;
      this.#approximateBytes += RANGE_BYTES + begin.length + bound.length;
      this.#readRanges ??= new RangeSet();
      this.#readRanges.add(from, to);
    }
  }

  addReadConflictRange(begin: string, end: string): void {
    if (begin > end) throw databaseError(code.invertedRange);
    if (this.#ignoresWrite()) return;
    if (end > KEYS_END) return this.#refuseWrite(code.keyOutsideLegalRange);
    this.readRange(this.#overlay(), begin, end);
  }

  /** The store's estimate of the size of a range. It includes neither own writes nor a conflict. */
  estimateBytes(begin: string, end: string): Promise<number> {
    const refusal = this.#refusal();
    if (refusal !== undefined) return Promise.reject(refusal);
    return new Promise((resolve, reject) => this.#session.estimateBytes(begin, end, { resolve, reject }));
  }

  /** Keys that split a range into parts of about this size, with both ends of the range. */
  async splitPoints(begin: string, end: string, chunkBytes: number): Promise<Bytes[]> {
    const refusal = this.#refusal();
    if (refusal !== undefined) throw refusal;
    if (end > KEYS_END) throw databaseError(code.keyOutsideLegalRange);
    const within = await new Promise<readonly string[]>((resolve, reject) =>
      this.#session.splitPoints(begin, end, chunkBytes, { resolve, reject }),
    );
    const points = [begin, ...within];
    if (points.at(-1) !== end) points.push(end);
    return points.map(fromBinary);
  }

  // ---- Writes. FoundationDB's client reports an invalid one only at the next read or at the commit.

  /** The size so far, in the way of FoundationDB's client. */
  approximateSize(): Promise<number> {
    return this.#invalidWrite === undefined ? Promise.resolve(this.#approximateBytes) : Promise.reject(this.#invalidWrite);
  }

  nextWriteWithoutConflict(): void {
    if (this.#invalidWrite === undefined) this.#nextWriteConflicts = false;
  }

  set(key: Bytes, value: Bytes): void {
    const conflicts = this.#takeConflicts();
    if (this.#ignoresWrite()) return;
    const name = toBinary(key);
    if (!this.#acceptsWrite(name, value)) return;
    this.#grow(name, value, conflicts);
    const copy = new Uint8Array(value);
    this.#ownWrites().set(name, copy, conflicts);
    if (this.#watches !== undefined) this.#notifyWatches(name, keyAfter(name), { value: copy });
  }

  clear(key: Bytes): void {
    const conflicts = this.#takeConflicts();
    if (this.#ignoresWrite()) return;
    const name = toBinary(key);
    if (name >= KEYS_END) return this.#refuseWrite(code.keyOutsideLegalRange);
    if (name.length > CLEARED_KEY_BYTES_MAX) return;
    this.#approximateBytes += (conflicts ? 2 : 1) * (RANGE_BYTES + 2 * name.length + 1);
    this.#ownWrites().set(name, undefined, conflicts);
    if (this.#watches !== undefined) this.#notifyWatches(name, keyAfter(name), { value: undefined });
  }

  clearRange(begin: string, end: string): void {
    if (this.#ignoresWrite()) return;
    if (begin > end) return this.#refuseWrite(code.invertedRange);
    const conflicts = this.#takeConflicts();
    if (end > KEYS_END) return this.#refuseWrite(code.keyOutsideLegalRange);
    const bytes = begin.length + end.length;
    this.#approximateBytes += MUTATION_BYTES + bytes + (conflicts ? RANGE_BYTES + bytes : 0);
    this.#ownWrites().clearRange(begin, end, conflicts);
    if (this.#watches !== undefined) this.#notifyWatches(begin, end, { value: undefined });
  }

  atomic(operation: AtomicOperation, key: Bytes, operand: Bytes): void {
    const conflicts = this.#takeConflicts();
    if (this.#ignoresWrite()) return;
    const name = toBinary(key);
    if (!this.#acceptsWrite(name, operand)) return;
    const copy = new Uint8Array(operand);
    if (operation === 'set-versionstamped-key') {
      const offset = stampOffset(key);
      if (offset === undefined) return this.#refuseWrite(code.clientInvalidOperation, NO_STAMP);
      // The conflict with the final key is added by the cluster.
      this.#grow(name, operand, false);
      return this.#ownWrites().stampedKey(name, copy, offset, this.#session.version ?? 0);
    }
    if (operation === 'set-versionstamped-value') {
      const offset = stampOffset(operand);
      if (offset === undefined) return this.#refuseWrite(code.clientInvalidOperation, NO_STAMP);
      this.#ownWrites().stampedValue(name, copy, offset, conflicts);
    } else {
      this.#ownWrites().atomic(operation, name, copy, conflicts);
    }
    this.#grow(name, operand, conflicts);
    if (this.#watches !== undefined) this.#notifyWatches(name, keyAfter(name), undefined);
  }

  addWriteConflictRange(begin: string, end: string): void {
    if (begin > end) throw databaseError(code.invertedRange);
    if (this.#ignoresWrite()) return;
    if (end > KEYS_END) return this.#refuseWrite(code.keyOutsideLegalRange);
    if (begin < end) this.#approximateBytes += RANGE_BYTES + begin.length + end.length;
    this.#writeRanges ??= new RangeSet();
    this.#writeRanges.add(begin, end);
  }

  watch(key: Bytes): ClientWatch {
    const watch = new ClientWatch(this.#connection, toBinary(key));
    const refusal = this.#refusal();
    if (refusal !== undefined) watch.fail(refusal);
    else if (this.#connection.watches.size > WATCHES_MAX) watch.fail(databaseError(code.tooManyWatches, `the most is ${WATCHES_MAX}`));
    else if (watch.key >= KEYS_END) watch.fail(databaseError(code.keyOutsideLegalRange));
    else if (watch.key.length > KEY_BYTES_MAX) watch.fail(databaseError(code.keyTooLarge));
    else {
      this.#watches ??= [];
      this.#watches.push(watch);
      this.#get(watch.key, false, false).then(
        (value) => watch.saw(value),
        (error: DatabaseError) => watch.fail(error), // reads fail with nothing else
      );
    }
    return watch;
  }

  // ---- Commit

  commit(): Promise<void> {
    const refusal = this.#refusal();
    if (refusal !== undefined) return Promise.reject(refusal);
    this.#committing = true;
    return new Promise((resolve, reject) => {
      this.#commit = { resolve, reject };
      if (this.#readFailure !== undefined) this.#commitFailed(this.#readFailure);
      else if (this.#reading === 0) this.#startCommit();
    });
  }

  /** Throws before the commit. */
  committedVersion(): number {
    if (this.#committed === undefined) throw databaseError(code.clientInvalidOperation, 'the transaction has not committed');
    return this.#committed === 'read-only' ? -1 : this.#committed.version;
  }

  versionstamp(): Promise<Bytes> {
    const refusal = this.#refusal();
    if (refusal !== undefined) return Promise.reject(refusal);
    const stamp = new Promise<Bytes>((resolve, reject) => {
      this.#stampWaiters ??= [];
      this.#stampWaiters.push({ resolve, reject });
    });
    // A program whose `commit` fails does not wait for the stamp. Its rejection must not crash the program.
    stamp.catch(() => undefined);
    return stamp;
  }

  get isCommitted(): boolean {
    return this.#committed !== undefined;
  }

  /** Ends the attempt: all pending and later calls fail with this error. A commit that was already sent may still happen. */
  abandon(ending: LazyError, stampCode?: number): void {
    if (this.#ending !== undefined) return;
    this.#ending = ending;
    this.#session.abandon(ending);
    if (this.#commit !== undefined) this.#commitFailed(ending.error);
    if (this.#committed === undefined) this.#rejectPending(() => ending.error, stampCode);
  }

  /** The error of every call, once the attempt is abandoned. */
  get failure(): DatabaseError | undefined {
    this.#connection.checkTimeout?.();
    return this.#ending?.error;
  }

  // ---- Inside

  #ownWrites(): WriteBuffer {
    if (this.#writes === NO_WRITES) this.#writes = new WriteBuffer();
    return this.#writes;
  }

  /** Why the attempt cannot be used, if it cannot. */
  #refusal(): DatabaseError | undefined {
    if (this.#invalidWrite !== undefined) return this.#invalidWrite;
    return this.#committing ? this.#usedDuringCommit() : this.#isOver();
  }

  /** Any use after `commit` has begun ends the attempt. Its commit fails too, but may have been applied all the same. */
  #usedDuringCommit(): DatabaseError {
    this.abandon(new LazyError(code.usedDuringCommit));
    return databaseError(code.usedDuringCommit);
  }

  #isOver(): DatabaseError | undefined {
    return this.failure ?? this.#connection.closedError();
  }

  /** Whether a write has no effect, because an earlier one was invalid or the commit has begun. */
  #ignoresWrite(): boolean {
    if (this.#committing) this.#invalidWrite ??= this.#usedDuringCommit();
    return this.#invalidWrite !== undefined;
  }

  #refuseWrite(number: number, detail?: string): void {
    this.#invalidWrite = databaseError(number, detail);
  }

  #acceptsWrite(name: string, value: Bytes): boolean {
    if (name >= KEYS_END) this.#refuseWrite(code.keyOutsideLegalRange);
    else if (name.length > KEY_BYTES_MAX) this.#refuseWrite(code.keyTooLarge, `${name.length} bytes`);
    else if (value.length > VALUE_BYTES_MAX) this.#refuseWrite(code.valueTooLarge, `${value.length} bytes`);
    else return true;
    return false;
  }

  /** Whether the write that begins now conflicts with reads of other transactions. */
  #takeConflicts(): boolean {
    const conflicts = this.#nextWriteConflicts;
    this.#nextWriteConflicts = true;
    return conflicts;
  }

  #grow(name: string, value: Bytes, conflicts: boolean): void {
    this.#approximateBytes += MUTATION_BYTES + name.length + value.length + (conflicts ? RANGE_BYTES + 2 * name.length + 1 : 0);
  }

  /** Called when a read that a commit waits for has ended, with its error if the commit must fail too. */
  #readEnded(error: DatabaseError | undefined): void {
    this.#reading--;
    if (error !== undefined) this.#readFailed(error);
    else if (this.#reading === 0 && this.#commit !== undefined) this.#startCommit();
  }

  /** The attempt cannot commit any more. */
  #readFailed(error: DatabaseError): DatabaseError {
    this.#readFailure ??= error;
    if (this.#commit !== undefined) this.#commitFailed(this.#readFailure);
    return error;
  }

  /** Counts the key as read. */
  #readPoint(key: string): void {
    this.#readPoints.add(key);
    this.#approximateBytes += RANGE_BYTES + 2 * key.length + 1;
  }

  /** The current own writes; undefined if there are none. */
  #overlay(): Overlay | undefined {
    return this.#writes.isEmpty ? undefined : this.#writes.overlay();
  }

  async #asRead<T>(read: Promise<T>): Promise<T> {
    this.#reading++;
    try {
      const result = await read;
      this.#readEnded(undefined);
      return result;
    } catch (error) {
      this.#readEnded(error as DatabaseError); // reads fail with nothing else
      throw error;
    }
  }

  /** With `needed`, the commit fails if this read fails. */
  #get(name: string, snapshot: boolean, needed: boolean): Promise<Bytes | undefined> {
    if (this.#writes.isUnreadable(name)) {
      const error = databaseError(code.accessedUnreadable);
      return Promise.reject(needed ? this.#readFailed(error) : error);
    }
    const own = this.#writes.find(name);
    if (own?.kind === 'known') return Promise.resolve(copied(own.value));
    const cache = this.#cache;
    if (cache?.knows(name) === true) {
      if (!snapshot) this.#readPoint(name);
      const stored = cache.get(name);
      return Promise.resolve(copied(own === undefined ? stored : resolvePending(own, stored)));
    }
    return new Promise((resolve, reject) => {
      this.#reading++;
      this.#session.get(name, {
        resolve: (stored) => {
          this.cache.addKey(name, stored);
          if (!snapshot) this.#readPoint(name);
          this.#readEnded(undefined);
          resolve(copied(own === undefined ? stored : resolvePending(own, stored)));
        },
        reject: (error) => {
          this.#readEnded(needed ? error : undefined);
          reject(error);
        },
      });
    });
  }

  #notifyWatches(begin: string, end: string, known: { readonly value: Bytes | undefined } | undefined): void {
    for (const watch of this.#watches ?? []) if (watch.key >= begin && watch.key < end) watch.wrote(known);
  }

  #startCommit(): void {
    const { mutations } = this.#writes;
    if (mutations.length === 0 && (this.#writeRanges?.size ?? 0) === 0) return this.#commitNothing();
    const readRanges = this.#readRanges === undefined ? [] : [...this.#readRanges.ranges()];
    const writeRanges = this.#writeRanges === undefined ? [] : [...this.#writeRanges.ranges()];
    const { sent, counted } = commitBytes(this.#writes, this.#readPoints, readRanges, writeRanges);
    if (counted > this.#sizeLimit) {
      return this.#commitFailed(databaseError(code.transactionTooLarge, `${counted} bytes; the most is ${this.#sizeLimit}`));
    }
    const payload = { mutations, reads: { points: this.#readPoints, ranges: readRanges }, writeRanges, bytes: sent };
    this.#session.commit(payload, { resolve: (outcome) => this.#commitSucceeded(outcome), reject: (error) => this.#commitFailed(error) });
  }

  #commitSucceeded(outcome: Committed): void {
    this.#committed = outcome;
    for (const { resolve } of this.#stampWaiters?.splice(0) ?? []) resolve(versionstamp(outcome.version, outcome.order));
    this.#endCommit();
  }

  #commitFailed(error: DatabaseError): void {
    const waiter = this.#commit;
    this.#commit = undefined;
    this.#rejectPending(() => error, TRANSACTION_INVALID_VERSION);
    waiter?.reject(error);
  }

  /** Commits without writes. The client decides alone, because all reads were at one version. */
  #commitNothing(): void {
    this.#session.commitNothing({
      resolve: () => {
        if (this.#commit === undefined) return;
        this.#committed = 'read-only';
        for (const { reject } of this.#stampWaiters?.splice(0) ?? []) reject(databaseError(code.noCommitVersion));
        this.#endCommit();
      },
      reject: (error) => {
        if (this.#commit !== undefined) this.#commitFailed(error);
      },
    });
  }

  #endCommit(): void {
    const waiter = this.#commit;
    this.#commit = undefined;
    for (const watch of this.#watches ?? []) watch.activate();
    waiter?.resolve();
  }

  /** @param stampCode Code of the error for those that wait for the versionstamp. When absent, they get the same error as the others. */
  #rejectPending(error: () => DatabaseError, stampCode?: number): void {
    for (const watch of this.#watches?.splice(0) ?? []) watch.fail(error());
    for (const { reject } of this.#stampWaiters?.splice(0) ?? []) reject(stampCode === undefined ? error() : databaseError(stampCode));
  }
}

const copied = (value: Bytes | undefined): Bytes | undefined => (value === undefined ? undefined : new Uint8Array(value));

const NO_STAMP = 'a versionstamp needs ten bytes at the offset that the last four bytes name';
