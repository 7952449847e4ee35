/** The embedded store as its transactions use it. */
import type { Clock, DatabaseError, Random } from '../../core/ports.js';
import type { Change } from './change.js';
import type { Records } from './records.js';
import type { Snapshots } from './snapshots.js';
import type { Watches } from './watches.js';

export interface CommitRequest extends Change {
  /** False when the transaction was cancelled or timed out before its batch began. Then nothing is written. */
  wanted(): boolean;
}

export interface CommitOutcome {
  readonly version: number;
}

/** The end of a commit as plain data, which can pass between threads. A failure has the arguments of a `DatabaseError`. */
export type CommitResult = CommitOutcome | { readonly code: number; readonly reason: string; readonly isDiskFull?: true };

export interface TransactionStore {
  readonly clock: Clock;
  readonly random: Random;
  readonly records: Records;
  readonly snapshots: Snapshots;
  readonly watches: Watches;
  /** What commits are waiting for, once that has taken seconds. */
  readonly stall: string | undefined;
  /** Undefined while the store is open. */
  closedError(): DatabaseError | undefined;
  commit(request: CommitRequest): Promise<CommitOutcome>;
}
