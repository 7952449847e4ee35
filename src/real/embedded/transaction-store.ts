/** The embedded store as its transactions use it. */
import type { Bytes, Clock, DatabaseError, Random, Watch } from '../../core/ports.js';
import type { KeyRange } from './key-order.js';
import type { Records } from './records.js';
import type { Snapshot } from './snapshots.js';
import type { Mutation } from './write-buffer.js';

/** An atomic change of the store. */
export interface Change {
  /** Undefined when nothing was read, so that nothing can conflict. */
  readonly readVersion: number | undefined;
  /** Disjoint ranges, in order. */
  readonly reads: readonly KeyRange[];
  readonly mutations: readonly Mutation[];
  readonly writeConflicts: readonly KeyRange[];
  /** Keys whose values after the commit are needed. */
  readonly watchedKeys: readonly Bytes[];
}

export interface CommitRequest extends Change {
  /** False when the transaction was cancelled or timed out before its batch began. Then nothing is written. */
  wanted(): boolean;
}

export interface CommitOutcome {
  readonly version: number;
  readonly stamp: Bytes;
  /** One value for each watched key. */
  readonly watchedValues: readonly (Bytes | undefined)[];
}

/** The end of a commit as plain data, which can pass between threads. A failure has the arguments of a `DatabaseError`. */
export type CommitResult = Omit<CommitOutcome, 'stamp'> | { readonly code: number; readonly reason: string };

/** A watch that the store activates after the commit. */
export interface PendingWatch extends Watch {
  readonly key: Bytes;
  fail(error: DatabaseError): void;
}

/** The store as its transactions use it. */
export interface TransactionStore {
  readonly clock: Clock;
  readonly random: Random;
  readonly records: Records;
  /** Throws 1101 when the store is closed. */
  refuseWhenClosed(): void;
  newestSnapshot(): Snapshot;
  snapshotAt(version: number): Snapshot;
  release(snapshot: Snapshot): void;
  commit(request: CommitRequest): Promise<CommitOutcome>;
  /** Throws 1032 when there are too many watches. */
  newWatch(key: Bytes): PendingWatch;
  /** From now on, any value other than this one fires the watch. */
  activate(watch: PendingWatch, value: Bytes | undefined): void;
}
