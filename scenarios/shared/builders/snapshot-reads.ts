/** Transactions whose reads cause no conflicts, so that they overwrite concurrent changes. Shared by known bugs and a scenario. */
import type { Transaction } from '../../../src/core/ports.js';

/** The same transaction with snapshot reads from now on. */
export const withSnapshotReads = (transaction: Transaction): Transaction =>
  new Proxy(transaction, {
    get(target, name) {
      if (name === 'addReadConflictRange') return () => {};
      if (name === 'get' || name === 'getRange' || name === 'getKey') return Reflect.get(target.snapshot, name).bind(target.snapshot);
      const value: unknown = Reflect.get(target, name);
      return typeof value === 'function' ? (value.bind(target) as unknown) : value;
    },
  });
