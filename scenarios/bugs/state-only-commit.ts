/** A commit saves the state but not the keys that the invocation has written. */
import { NO_WRITES } from '../../src/kelpie/storage/kv.js';
import { kelpieBug } from './bug.js';

export const stateOnlyCommit = kelpieBug({
  id: 'state-only-commit',
  summary: 'A commit saves the state but not the keys',
  spec: { module: 'KelpieActorState', config: 'StateOnlyCommit' },
  violates: 'transaction-atomicity',
  scenarios: ['actor-lifecycle'],
  parts: ({ commit }) => ({
    commit: (runtime, transaction, plan) => commit(runtime, transaction, { ...plan, writes: NO_WRITES }),
  }),
});
