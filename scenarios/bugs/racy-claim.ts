/**
 * A claim checks in one transaction whether the actor is free and takes it in another one, without a second check. Two nodes that check at
 * the same time both take it.
 */
import { emitClaimed, type NodeCounts, readClaim, writeClaim, writeCounts } from '../../src/kelpie/ownership/claims.js';
import { readNode } from '../../src/kelpie/ownership/registry-reads.js';
import { inTransaction } from '../../src/kelpie/storage/store.js';
import { kelpieBug } from './bug.js';
import { type ClaimActor, oneByOne } from './one-by-one.js';

const checkThenClaim: ClaimActor = async (runtime, request) => {
  const startMicros = runtime.parts.leaseTerm.now(runtime.platform.clock);
  const what = `claim of ${request.actor.key}`;
  const { value: step } = await inTransaction(runtime, what, (transaction) => readClaim(runtime, transaction, request));
  switch (step.decision) {
    case 'existing':
      return { kind: 'existing', owner: step.target };
    case 'elsewhere':
      return { kind: 'elsewhere', node: step.target };
    case 'no-capacity':
      return { kind: 'no-capacity' };
    default: {
      const { value, version } = await inTransaction(runtime, what, async (transaction) => {
        const counts: NodeCounts = new Map();
        // Claims of other actors have changed the number of this node's actors meanwhile.
        const ownRecord = (await readNode(transaction, runtime.node)) ?? step.ownRecord;
        const held = writeClaim(runtime, transaction, request, { ...step, ownRecord }, startMicros, counts);
        writeCounts(transaction, counts);
        return { held, count: (counts.get(runtime.node) ?? ownRecord).count };
      });
      emitClaimed(runtime, request, value.held, step, value.count, version);
      return { kind: 'held', held: value.held };
    }
  }
};

export const racyClaim = kelpieBug({
  id: 'racy-claim',
  summary: 'Two nodes claim an actor at once, because check and claim are separate transactions',
  spec: { module: 'KelpieSingleActivation', config: 'RacyClaim' },
  parts: () => ({ claim: oneByOne(checkThenClaim) }),
});
