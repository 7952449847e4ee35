/** The embedded store as its transactions use it. */
import type { Bytes, Clock, Random, Watch } from '../../core/ports.js';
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
}

export interface CommitRequest extends Change {
  /** False when the transaction was cancelled or timed out before its batch began. Then nothing is written. */
  wanted(): boolean;
}

export interface CommitOutcome {
  readonly version: number;
  readonly stamp: Bytes;
}

/** The end of a commit as plain data, which can pass between threads. A failure has the arguments of a `DatabaseError`. */
export type CommitResult = Omit<CommitOutcome, 'stamp'> | { readonly code: number; readonly reason: string };

/** A watch that the store activates after the commit. */
export interface PendingWatch extends Watch {
  readonly key: Bytes;
  /** Fires if this is not the value with which it began. */
  sees(value: Bytes | undefined): void;
  fire(): void;
  fail(error: unknown): void;
}

/** The store as its transactions use it. */
export interface TransactionStore {
  readonly clock: Clock;
  readonly random: Random;
  readonly records: Records;
  /** What commits are waiting for, once that has taken seconds. */
  readonly stall: string | undefined;
  /** Throws 1101 when the store is closed. */
  refuseWhenClosed(): void;
  newestSnapshot(): Snapshot;
  snapshotAt(version: number): Snapshot;
  release(snapshot: Snapshot): void;
  commit(request: CommitRequest): Promise<CommitOutcome>;
  /** Throws 1032 when there are too many watches. */
  newWatch(key: Bytes, value: Bytes | undefined): PendingWatch;
  /** From now on, commits of others fire the watch. */
  activate(watch: PendingWatch): void;
}
