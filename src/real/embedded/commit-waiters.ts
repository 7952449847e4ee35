/** The watches and the versionstamp of one attempt, which wait for its commit. */
import { type Bytes, DatabaseError, databaseErrorCode as code } from '../../core/ports.js';
import { type Deferred, deferred } from '../deferred.js';
import { compareKeys, type KeyRange } from './key-order.js';
import type { PendingWatch } from './transaction-store.js';

export class CommitWaiters {
  readonly #watches: PendingWatch[] = [];
  #stamp: Deferred<Bytes> | undefined;

  add(watch: PendingWatch): void {
    this.#watches.push(watch);
  }

  /** The watches that a write of the transaction itself concerns. */
  watchesOf(written: Bytes | KeyRange): readonly PendingWatch[] {
    if (written instanceof Uint8Array) return this.#watches.filter(({ key }) => compareKeys(key, written) === 0);
    return this.#watches.filter(({ key }) => compareKeys(written.begin, key) <= 0 && compareKeys(key, written.end) < 0);
  }

  versionstamp(): Promise<Bytes> {
    this.#stamp ??= deferred<Bytes>();
    // A program that retries may ignore the promise of the failed attempt, whose rejection must not count as unhandled.
    this.#stamp.promise.catch(() => undefined);
    return this.#stamp.promise;
  }

  /** Returns the watches, which now wait for other transactions. */
  committed(stamp: Bytes | undefined): readonly PendingWatch[] {
    if (stamp === undefined) this.failStamp(code.noCommitVersion, 'it is read-only');
    else this.#stamp?.resolve(stamp);
    this.#stamp = undefined;
    return this.#watches.splice(0);
  }

  failStamp(errorCode: number, why: string): void {
    this.#stamp?.reject(new DatabaseError(errorCode, `the transaction has no versionstamp: ${why}`));
    this.#stamp = undefined;
  }

  fail(error: unknown): void {
    this.#stamp?.reject(error);
    this.#stamp = undefined;
    for (const watch of this.#watches.splice(0)) watch.fail(error);
  }
}
