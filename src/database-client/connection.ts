/** Contract: what the client needs of a database. The simulated cluster and the embedded store each fill it. */
import type { Bytes, DatabaseError, Micros, Random } from '../core/ports.js';
import type { LazyError } from './codes.js';
import type { CommitPayload, Committed } from './commit.js';
import type { Scan, Stretch } from './scan.js';

/** Callbacks instead of a promise, so that a response reaches the transaction in the event that delivers it. */
export interface Waiter<T> {
  readonly resolve: (value: T) => void;
  readonly reject: (error: DatabaseError) => void;
}

export interface Cancellable {
  cancel(): void;
}

/** The requests of one attempt of a transaction. They share a read version, which the first of them fetches. */
export interface Session {
  /** Undefined until it is known. */
  readonly version: number | undefined;
  /** Whether it is known or on its way. */
  readonly hasVersion: boolean;
  getVersion(): Promise<number>;
  setVersion(version: number): void;
  /** The stored value, without the transaction's own writes. Callers must not change it. */
  get(key: string, waiter: Waiter<Bytes | undefined>): void;
  scan(stretch: Stretch, reverse: boolean, waiter: Waiter<Scan>): void;
  estimateBytes(begin: string, end: string, waiter: Waiter<number>): void;
  /** Without the ends of the range. */
  splitPoints(begin: string, end: string, chunkBytes: number, waiter: Waiter<readonly string[]>): void;
  commit(payload: CommitPayload, waiter: Waiter<Committed>): void;
  /** Commits without writes, which cannot conflict. */
  commitNothing(waiter: Waiter<void>): void;
  /** Rejects what is pending. A commit that was already sent may still happen. */
  abandon(ending: LazyError): void;
}

/** A database as one transaction sees it. */
export interface Connection {
  /** Those of all transactions that have not ended. Closing the database cancels them. */
  readonly watches: Set<Cancellable>;
  /** Undefined while the database is open. */
  closedError(): DatabaseError | undefined;
  random(): Random;
  openSession(): Session;
  /** Resolves when the key no longer has this value. Returns the function that withdraws the request. */
  watch(key: string, expected: Bytes | undefined, waiter: Waiter<void>): (error: DatabaseError) => void;
  backOff(micros: Micros, callback: () => void): Cancellable;
  /** @param expire takes what the transaction was waiting for, if that is known */
  startTimeout(micros: Micros, expire: (cause?: string) => void): Cancellable;
  /** Called before each use of the transaction, for a database that keeps no timer while nothing waits. */
  checkTimeout?(): void;
  /** See `Transaction.useReserve`. */
  useReserve?(share: number): void;
}
