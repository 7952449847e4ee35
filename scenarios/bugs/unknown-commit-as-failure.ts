/** A commit without an answer is reported as failed, and the memory is rolled back, although the commit may have taken effect. */
import { KelpieError } from '../../src/kelpie/values/errors.js';
import { kelpieBug } from './bug.js';

export const unknownCommitAsFailure = kelpieBug({
  id: 'unknown-commit-as-failure',
  summary: 'A commit with an unknown result is reported as failed',
  spec: { module: 'KelpieActorState', config: 'UnknownAsFailure' },
  violates: 'state-consistency',
  scenarios: ['failing-commits'],
  parts: ({ commit }) => ({
    async commit(runtime, transaction, plan) {
      const result = await commit(runtime, transaction, plan);
      if (result.kind !== 'unknown') return result;
      throw new KelpieError('store-unavailable', `commit ${plan.commit} of ${plan.held.actor.key} failed: ${result.error.message}`);
    },
  }),
});
