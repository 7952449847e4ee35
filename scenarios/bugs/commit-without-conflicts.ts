/** Commits whose reads cause no conflicts, so that they overwrite concurrent changes. Shared by known bugs and a scenario. */
import type { CommitWrites } from '../../src/kelpie/storage/commit.js';
import type { Transaction } from '../../src/core/ports.js';

/** The same transaction with snapshot reads from now on. */
export const withoutConflicts = (transaction: Transaction): Transaction =>
  new Proxy(transaction, {
    get(target, name) {
      if (name === 'addReadConflictRange') return () => {};
      if (name === 'get' || name === 'getRange' || name === 'getKey') return Reflect.get(target.snapshot, name).bind(target.snapshot);
      const value: unknown = Reflect.get(target, name);
      return typeof value === 'function' ? (value.bind(target) as unknown) : value;
    },
  });

export const withoutConflictChecks =
  (commit: CommitWrites): CommitWrites =>
  (runtime, transaction, plan) =>
    commit(runtime, withoutConflicts(transaction), plan);
