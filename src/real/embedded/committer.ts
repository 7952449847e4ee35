/**
 * Optimistic conflict detection. A commit holds LMDB's write lock, compares its reads with the writes of later commits (`commit-log.ts`),
 * applies its mutations and appends its own writes to that log. All of this is synchronous, so nothing else runs while the lock is held.
 */
import type { RootDatabase } from 'lmdb';
import { type Bytes, DatabaseError, databaseErrorCode as code, type Micros } from '../../core/ports.js';
import { messageOf } from '../../core/values.js';
import { applyAtomic, stamped, stampOffset, versionstamp } from '../../database-client/atomic.js';
import type { Change } from './change.js';
import { ConflictWindow, coarsened, decodeEntry, encodeEntry, wallMicrosOf, type WrittenKeys } from './commit-log.js';
import { DiskFullError, type DiskSpace } from './disk-space.js';
import { bytesKey, bytesNumber, floorKey, numberBytes, readNumber, versionKey, writeNumber } from './meta.js';
import type { OpenStore } from './open-store.js';
import { type ByteStore, Effort, Records, sealed, unsealed } from './records.js';
import { tooOld, VERSION_LIFE_MICROS } from './snapshots.js';
import type { CommitResult } from './transaction-store.js';

/** Twice the age of the oldest transaction, because wall clocks may jump. */
const LOG_LIFE_MICROS: Micros = 2 * VERSION_LIFE_MICROS;
const LOG_ENTRIES_MAX = 100_000;
const STALE_READERS_CHECK_MILLIS = 1_000;
/** The reserve beyond `bytesMax`: this share of it, and at least enough for a few of the longest results. */
const RESERVE_SHARE = 0.05;
const RESERVE_BYTES_MIN = 4_000_000;
/** The least share of the disk's reserve for a transaction that shrinks the store. It too needs new pages first. */
const SHRINKING_SHARE = 0.75;

export class Committer {
  readonly #root: RootDatabase;
  readonly #write: OpenStore['write'];
  readonly #meta: ByteStore;
  readonly #log: ByteStore;
  readonly #records: Records;
  readonly #bytesMax: number;
  readonly #space: DiskSpace;
  readonly #onLocked: () => void;
  #window = new ConflictWindow(0);
  #staleReadersCheckedAt = performance.now();

  constructor({ root, write, meta, log, data }: OpenStore, bytesMax: number, space: DiskSpace, onLocked: () => void) {
    this.#space = space;
    this.#onLocked = onLocked;
    this.#root = root;
    this.#write = write;
    this.#meta = meta;
    this.#log = log;
    this.#records = new Records(data);
    this.#bytesMax = bytesMax;
  }

  /** Blocks until the write lock is free and the batch is on the disk. Returns a result for each change, and never throws. */
  commit(batch: readonly Change[], wallMicros: () => Micros): readonly CommitResult[] {
    let isApplied = false;
    try {
      return this.#write(() => {
        this.#onLocked();
        const results = this.#applyAll(batch, wallMicros());
        isApplied = true;
        return results;
      });
    } catch (error) {
      // The window may contain commits that were not applied. It is read again from the log.
      this.#window = new ConflictWindow(0);
      // A damaged record or a full store may concern only one transaction, so each is tried alone.
      if (!isApplied && batch.length > 1) return batch.flatMap((one) => this.commit([one], wallMicros));
      const failure = commitFailure(error, isApplied);
      return batch.map(() => failure);
    }
  }

  /** Runs inside LMDB's write transaction. An exception rolls back the whole batch. */
  #applyAll(batch: readonly Change[], wallMicros: Micros): readonly CommitResult[] {
    const floor = readNumber(this.#meta, floorKey) ?? 0;
    this.#readLog(floor);
    const bytesBefore = readNumber(this.#meta, bytesKey) ?? 0;
    this.#records.growth = 0;
    const effort = new Effort();
    this.#records.effort = effort;
    this.#dropStaleReaders();
    const makeRoom = this.#space.begin();
    const before = this.#window.newest;
    const results = batch.map((change): CommitResult => {
      const rejection = this.#judge(change, floor);
      if (rejection !== undefined) return failureOf(rejection);
      const growthBefore = this.#records.growth;
      const version = this.#window.newest + 1;
      const writes = this.#apply(change, versionstamp(version, 0));
      const grownBytes = this.#records.growth - growthBefore;
      this.#refuseWhenFull(bytesBefore + this.#records.growth, grownBytes, change.reserveShare);
      const entry = { version, wallMicros, writes: coarsened(writes) };
      const key = numberBytes(entry.version);
      const record = sealed(key, encodeEntry(entry));
      effort.wrote(key, record);
      makeRoom(effort, Math.max(change.reserveShare ?? 0, grownBytes < 0 ? SHRINKING_SHARE : 0));
      this.#log.putSync(key, record);
      this.#window.add(entry);
      return { version };
    });
    if (this.#window.newest > before) {
      writeNumber(this.#meta, versionKey, this.#window.newest);
      writeNumber(this.#meta, bytesKey, bytesBefore + this.#records.growth);
      this.#prune(floor, wallMicros, 2 * batch.length + 8);
    }
    return results;
  }

  #judge({ readVersion, reads }: Change, floor: number): DatabaseError | undefined {
    if (readVersion === undefined) return undefined;
    if (readVersion < floor) return tooOld();
    if (!this.#window.conflicts(readVersion, reads)) return undefined;
    return new DatabaseError(code.notCommitted, 'another transaction has changed keys that this one read');
  }

  #apply({ mutations, writeConflicts }: Change, stamp: Bytes): readonly WrittenKeys[] {
    const writes: WrittenKeys[] = [...writeConflicts];
    for (const mutation of mutations) {
      switch (mutation.do) {
        case 'set':
          this.#records.put(mutation.key, mutation.value);
          if (mutation.conflicts) writes.push({ begin: mutation.key });
          break;
        case 'clear':
          this.#records.remove(mutation.key);
          if (mutation.conflicts) writes.push({ begin: mutation.key });
          break;
        case 'clear-range':
          this.#records.removeRange(mutation);
          if (mutation.conflicts) writes.push({ begin: mutation.begin, end: mutation.end });
          break;
        case 'atomic': {
          const { operation, operand } = mutation;
          const key = operation === 'set-versionstamped-key' ? stampedWith(mutation.key, stamp) : mutation.key;
          if (operation === 'set-versionstamped-key') {
            this.#records.put(key, operand);
          } else if (operation === 'set-versionstamped-value') {
            this.#records.put(key, stampedWith(operand, stamp));
          } else {
            const value = applyAtomic(operation, this.#records.get(key), operand);
            if (value === undefined) this.#records.remove(key);
            else this.#records.put(key, value);
          }
          if (mutation.conflicts) writes.push({ begin: key });
          break;
        }
      }
    }
    return writes;
  }

  /** A transaction that shrinks the store is always allowed. */
  #refuseWhenFull(bytes: number, grownBytes: number, reserveShare = 0): void {
    const reserveBytes = Math.max(RESERVE_BYTES_MIN, RESERVE_SHARE * this.#bytesMax);
    if (bytes <= this.#bytesMax + Math.min(reserveShare, 1) * reserveBytes || grownBytes <= 0) return;
    throw new DatabaseError(
      code.ioError,
      `the store is full: with this transaction it would have ${bytes} bytes, and \`bytesMax\` is ${this.#bytesMax}; delete keys or raise the limit`,
    );
  }

  /** Reads the commits of other processes since the last batch. */
  #readLog(floor: number): void {
    const newest = readNumber(this.#meta, versionKey) ?? 0;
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
    writeNumber(this.#meta, floorKey, kept);
  }

  /** Snapshots of a killed process would keep LMDB from reusing pages. */
  #dropStaleReaders(): void {
    const now = performance.now();
    if (now - this.#staleReadersCheckedAt < STALE_READERS_CHECK_MILLIS) return;
    this.#staleReadersCheckedAt = now;
    this.#root.readerCheck();
  }
}

/** The client has checked the offset. */
const stampedWith = (bytes: Bytes, stamp: Bytes): Bytes => stamped(bytes, stampOffset(bytes) ?? 0, stamp);

/** The constructor of the error appends the code again. */
const failureOf = (error: DatabaseError): CommitResult => ({ code: error.code, reason: error.message.replace(/ \(\d+\)$/, '') });

/** The result for the transactions of a failed batch. */
function commitFailure(error: unknown, isApplied: boolean): CommitResult {
  if (error instanceof DiskFullError) return { ...failureOf(error), isDiskFull: true };
  if (error instanceof DatabaseError) return failureOf(error);
  // LMDB rolls back failures before the sync. After a failed sync, the batch may or may not be on disk.
  return isApplied
    ? { code: code.commitUnknownResult, reason: `the disk failed during the commit, which may have been applied: ${messageOf(error)}` }
    : { code: code.ioError, reason: `nothing was written: ${messageOf(error)}` };
}
