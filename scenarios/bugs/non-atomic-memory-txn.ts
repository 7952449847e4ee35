/** A commit is applied in two transactions: first the keys and the record of the commit, then the state. */
import type { CommitWrites } from '../../src/kelpie/storage/commit.js';
import { writeSealed } from '../../src/kelpie/storage/sealed.js';
import { inTransaction } from '../../src/kelpie/storage/store.js';
import { kelpieBug } from './bug.js';

const commitStateLater =
  (commit: CommitWrites): CommitWrites =>
  async (runtime, transaction, plan) => {
    const { held, state, writes, before } = plan;
    if (state === null || state === 'unchanged' || writes.entries.size === 0) return commit(runtime, transaction, plan);
    const result = await commit(runtime, transaction, { ...plan, state: 'unchanged' });
    if (result.kind !== 'done') return result;
    await inTransaction(runtime, `commit of ${held.actor.key}`, async (second) => {
      writeSealed(second, held.keys.state, () => held.keys.stateChunks, state, before.chunked);
      runtime.parts.index(second, held.actor, state);
    });
    return result;
  };

export const nonAtomicMemoryTxn = kelpieBug({
  id: 'non-atomic-memory-txn',
  summary: 'A commit writes state and keys in separate transactions',
  spec: { module: 'KelpieFDBTransaction', config: 'SplitCommit' },
  violates: 'atomic-commit',
  scenarios: ['failing-commits', 'failing-nodes'],
  parts: ({ commit }) => ({ commit: commitStateLater(commit) }),
});
