/** The changes of a failed invocation stay in memory, and the next commit saves them. */
import { kelpieBug } from './bug.js';

export const noRollback = kelpieBug({
  id: 'no-rollback',
  summary: 'The state of a failed invocation stays in memory and is saved later',
  spec: { module: 'KelpieActorState', config: 'NoRollback' },
  violates: 'rollback-correctness',
  scenarios: ['actor-lifecycle'],
  parts: () => ({ rollback: () => {} }),
});
