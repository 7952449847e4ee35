/** A commit is applied in pieces: first the state, then one key after the other, each in a transaction of its own. */
import type { CommitWrites } from '../../src/kelpie/storage/commit.js';
import { writeKv } from '../../src/kelpie/storage/commit.js';
import { NO_WRITES, type WriteSet } from '../../src/kelpie/storage/kv.js';
import { inTransaction } from '../../src/kelpie/storage/store.js';
import { kelpieBug } from './bug.js';

/** A write set for each single write. */
function* pieces({ cleared, entries }: WriteSet): Generator<WriteSet> {
  if (cleared) yield { ...NO_WRITES, cleared };
  for (const [key, value] of entries) yield { cleared: false, entries: new Map([[key, value]]), bytes: value?.bytes ?? 0 };
}

const commitInPieces =
  (commit: CommitWrites): CommitWrites =>
  async (runtime, transaction, plan) => {
    const result = await commit(runtime, transaction, { ...plan, writes: NO_WRITES });
    if (result.kind !== 'done') return result;
    for (const piece of pieces(plan.writes)) {
      await inTransaction(runtime, `commit of ${plan.held.actor.key}`, async (next) => writeKv(next, plan.held, piece, true));
    }
    return result;
  };

export const nonAtomicMemoryTxn = kelpieBug({
  id: 'non-atomic-memory-txn',
  summary: 'A commit writes state and keys in separate transactions',
  spec: { module: 'KelpieFDBTransaction', config: 'SplitCommit' },
  parts: ({ commit }) => ({ commit: commitInPieces(commit) }),
});
