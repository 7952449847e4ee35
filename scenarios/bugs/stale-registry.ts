/**
 * A node that restarts keeps its old registry record, and nothing cleans up. The actors of the crashed process stay registered and counted.
 */
import { registryKeys } from '../../src/kelpie/storage/keys.js';
import { nodeRecord } from '../../src/kelpie/storage/records.js';
import type { RegisterNode } from '../../src/kelpie/ownership/node-registration.js';
import { readNode } from '../../src/kelpie/ownership/registry-reads.js';
import { inTransaction } from '../../src/kelpie/storage/store.js';
import { kelpieBug } from './bug.js';

const registerWithOldRecord: RegisterNode = async (runtime, boot) => {
  const { node, config, emitter } = runtime;
  const { capacity } = config;
  const { value: life, version } = await inTransaction(runtime, `registration of node ${node}`, async (transaction) => {
    const record = (await readNode(transaction, node)) ?? { node, life: 0, boot: '', status: 'active', capacity, count: 0 };
    if (record.boot === boot) return record.life;
    const next = record.life + 1;
    transaction.set(registryKeys.node(node), nodeRecord.encode({ ...record, life: next, boot, status: 'active', capacity }));
    return next;
  });
  emitter.emit({ type: 'node.register', nodeLife: life, capacity, version });
  return life;
};

export const staleRegistry = kelpieBug({
  id: 'stale-registry',
  summary: 'Actors of a crashed node stay in the registry',
  spec: { module: 'KelpieRegistry', config: 'CapacityLeak' },
  parts: () => ({ register: registerWithOldRecord, sweep: () => Promise.resolve() }),
});
