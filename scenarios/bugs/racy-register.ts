/**
 * A claim checks in a transaction of its own whether the node has room, and claims of one node do not wait for each other. Two concurrent
 * claims both take the last place.
 */
import { emitClaimed, type NodeCounts, readClaim, writeClaim, writeCounts } from '../../src/kelpie/ownership/claims.js';
import { readNode } from '../../src/kelpie/ownership/registry-reads.js';
import { inTransaction } from '../../src/kelpie/storage/store.js';
import { kelpieBug } from './bug.js';
import { type ClaimActor, oneByOne, single } from './one-by-one.js';

const checkCapacityFirst =
  (claim: ClaimActor): ClaimActor =>
  async (runtime, request) => {
    const { value: node } = await inTransaction(runtime, `room for ${request.actor.key}`, (transaction) =>
      readNode(transaction, runtime.node),
    );
    if (node === undefined || node.count >= node.capacity) return claim(runtime, request);
    const startMicros = runtime.parts.leaseTerm.now(runtime.platform.clock);
    const { value, version } = await inTransaction(runtime, `claim of ${request.actor.key}`, async (transaction) => {
      const step = await readClaim(runtime, transaction, request);
      // The capacity was checked before, so a full node is ignored here.
      const free = step.decision === 'new' || step.decision === 'no-capacity';
      if (!free) return undefined;
      const counts: NodeCounts = new Map();
      const held = writeClaim(runtime, transaction, request, step, startMicros, counts);
      writeCounts(transaction, counts);
      return { step, held, count: (counts.get(runtime.node) ?? step.ownRecord).count };
    });
    if (value === undefined) return claim(runtime, request);
    emitClaimed(runtime, request, value.held, value.step, value.count, version);
    return { kind: 'held', held: value.held };
  };

export const racyRegister = kelpieBug({
  id: 'racy-register',
  summary: 'Concurrent claims exceed the capacity of a node',
  spec: { module: 'KelpieRegistry', config: 'RacyRegister' },
  parts: ({ claim }) => ({ claim: oneByOne(checkCapacityFirst(single(claim))), registryLane: () => ({ run: (task) => task() }) }),
});
