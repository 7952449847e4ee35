/**
 * The database as nodes see it while it is full, cuts its pages short, or has a damaged record. The stored bytes stay as they are, so the end of the
 * damage is like the restore of that record, and the witnesses of the specs see only what nodes have written.
 */
import {
  type Bytes,
  type Database,
  DatabaseError,
  databaseErrorCode,
  type ReadTransaction,
  type Transaction,
} from '../../src/core/ports.js';
import { overriding } from '../drills/rig/store.js';

/** Gives the value that a read returns for a stored one. */
export type Damage = (key: Bytes, stored: Bytes) => Bytes;

/** Gives the number of items that a page with so many keeps, at least one. */
export type PageCut = (items: number) => number;

export class TroubledStore {
  /** For each trouble that fills the store: how much of the reserve is taken. See `Transaction.useReserve`. */
  readonly fillings = new Set<{ readonly usedShare: number }>();
  readonly damages = new Set<Damage>();
  readonly pageCuts = new Set<PageCut>();

  seenThrough(database: Database): Database {
    return overriding(database, {
      transaction: (options) => {
        const inner = database.transaction(options);
        return this.fillings.size + this.damages.size + this.pageCuts.size === 0 ? inner : this.#troubled(inner);
      },
    });
  }

  #read(key: Bytes, stored: Bytes): Bytes {
    return [...this.damages].reduce((value, damage) => damage(key, value), stored);
  }

  #reads(inner: ReadTransaction): Pick<ReadTransaction, 'get' | 'getRange'> {
    return {
      get: async (key) => {
        const stored = await inner.get(key);
        return stored && this.#read(key, stored);
      },
      getRange: async (begin, end, options) => {
        const page = await inner.getRange(begin, end, options);
        const kept = [...this.pageCuts].reduce((count, cut) => (count > 1 ? cut(count) : count), page.items.length);
        const items = page.items.slice(0, kept).map(({ key, value }) => ({ key, value: this.#read(key, value) }));
        return { items, more: page.more || kept < page.items.length };
      },
    };
  }

  #troubled(inner: Transaction): Transaction {
    let needsSpace = false;
    let reserveShare = 0;
    return overriding(inner, {
      ...this.#reads(inner),
      snapshot: overriding(inner.snapshot, this.#reads(inner.snapshot)),
      useReserve: (share) => void (reserveShare = share),
      set(key, value) {
        needsSpace = true;
        inner.set(key, value);
      },
      onError(error) {
        needsSpace = false;
        return inner.onError(error);
      },
      commit: () =>
        needsSpace && [...this.fillings].some(({ usedShare }) => reserveShare <= usedShare)
          ? Promise.reject(new DatabaseError(databaseErrorCode.ioError, 'the store is full'))
          : inner.commit(),
    });
  }
}
