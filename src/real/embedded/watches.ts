/**
 * Watches on keys. Commits of this process are checked at once. Commits of other processes are found by polling, which costs one read of
 * the version while nothing changes.
 */
import { type Bytes, type Clock, DatabaseError, databaseErrorCode as code, type Micros, type Timer } from '../../core/ports.js';
import { equalBytes } from '../../database-client/binary.js';
import type { Cancellable, Waiter } from '../../database-client/connection.js';
import type { Snapshot } from './snapshots.js';

export interface WatchedStore {
  readonly clock: Clock;
  readonly pollMicros: Micros;
  newest(): Snapshot;
  release(snapshot: Snapshot): void;
  value(key: Bytes, snapshot: Snapshot): Bytes | undefined;
}

interface ActiveWatch {
  readonly key: Bytes;
  /** The value that does not fire the watch. */
  readonly expected: Bytes | undefined;
  readonly waiter: Waiter<void>;
}

export class Watches {
  /** Watches that have not ended, including those whose transaction has not committed. */
  readonly open = new Set<Cancellable>();
  readonly #store: WatchedStore;
  readonly #active = new Set<ActiveWatch>();
  #seenVersion = -1;
  #poll: Timer | undefined;

  constructor(store: WatchedStore) {
    this.#store = store;
  }

  /** From now on, commits fire the watch. Returns the function that withdraws it. */
  activate(watch: ActiveWatch): () => void {
    this.#active.add(watch);
    // The key may have changed since the transaction's snapshot.
    this.#seenVersion = -1;
    this.#poll ??= this.#store.clock.after(0, () => this.#pollNow());
    return () => void this.#active.delete(watch);
  }

  /** Fires every watch whose key has a new value. */
  look(): void {
    if (this.#active.size === 0) return;
    try {
      this.#compare();
    } catch (error) {
      // A damaged record fails the watches, not the process.
      const failure =
        error instanceof DatabaseError ? error : new DatabaseError(code.ioError, `a watch could not be read: ${String(error)}`);
      for (const { waiter } of this.#active) waiter.reject(failure);
    }
  }

  close(): void {
    this.#poll?.cancel();
    for (const watch of this.open) watch.cancel();
  }

  #compare(): void {
    const snapshot = this.#store.newest();
    try {
      if (snapshot.version === this.#seenVersion) return;
      this.#seenVersion = snapshot.version;
      for (const watch of this.#active) {
        if (equalBytes(this.#store.value(watch.key, snapshot), watch.expected)) continue;
        this.#active.delete(watch);
        watch.waiter.resolve();
      }
    } finally {
      this.#store.release(snapshot);
    }
  }

  #pollNow(): void {
    this.#poll = undefined;
    this.look();
    if (this.#active.size > 0) this.#poll = this.#store.clock.after(this.#store.pollMicros, () => this.#pollNow());
  }
}
