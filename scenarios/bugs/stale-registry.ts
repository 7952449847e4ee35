/**
 * A node that restarts keeps its old registry record, and nothing cleans up. The actors of the crashed process stay registered and counted.
 */
import type { RegisterNode } from '../../src/kelpie/ownership/node-registration.js';
import { readNode } from '../../src/kelpie/ownership/registry-reads.js';
import { registryKeys } from '../../src/kelpie/storage/keys.js';
import { type NodeRecord, nodeRecord } from '../../src/kelpie/storage/records.js';
import { inTransaction } from '../../src/kelpie/storage/store.js';
import { kelpieBug } from './bug.js';
import { encodePresence } from '../../src/kelpie/ownership/presence.js';

const registerWithCount =
  (countAfter: (earlier: NodeRecord) => number): RegisterNode =>
  async (runtime, boot) => {
    const { node, config, emitter } = runtime;
    const { capacity } = config;
    let earlier: NodeRecord['status'] | null = null;
    const { value: life, version } = await inTransaction(runtime, `registration of node ${node}`, async (transaction) => {
      const record = await readNode(transaction, node);
      if (record?.boot === boot) return record.life;
      earlier = record?.status ?? null;
      const next = (record?.life ?? 0) + 1;
      const count = record === undefined ? 0 : countAfter(record);
      transaction.set(registryKeys.node(node), nodeRecord.encode({ node, life: next, boot, status: 'active', capacity, count }));
      transaction.set(registryKeys.presence(node), encodePresence(runtime, next, 0));
      return next;
    });
    emitter.emit({ type: 'node.register', nodeLife: life, capacity, version, earlier });
    return life;
  };

export const staleRegistry = kelpieBug({
  id: 'stale-registry',
  summary: 'Actors of a crashed node stay in the registry',
  spec: { module: 'KelpieRegistry', config: 'CapacityLeak' },
  violates: 'capacity-consistency',
  scenarios: ['aimed-crashes', 'failing-nodes'],
  parts: () => ({ register: registerWithCount(({ count }) => count), sweep: () => Promise.resolve() }),
  repaired: () => ({ register: registerWithCount(() => 0) }),
});
