/** A node that receives a heartbeat marks the sender as active, even if the sender has been failed over meanwhile. */
import type { OnLateHeartbeat } from '../../src/kelpie/membership/membership-parts.js';
import { registryKeys } from '../../src/kelpie/storage/keys.js';
import { nodeRecord } from '../../src/kelpie/storage/records.js';
import { readNode } from '../../src/kelpie/ownership/registry-reads.js';
import { inTransaction } from '../../src/kelpie/storage/store.js';
import { kelpieBug } from './bug.js';

const revive: OnLateHeartbeat = async (runtime, _, { node, life }) => {
  await inTransaction(runtime, `heartbeat of ${node}`, async (transaction) => {
    const record = await readNode(transaction, node);
    if (record?.life === life) transaction.set(registryKeys.node(node), nodeRecord.encode({ ...record, status: 'active' }));
  });
};

export const racyHeartbeat = kelpieBug({
  id: 'racy-heartbeat',
  summary: 'A late heartbeat marks a failed node as active again',
  spec: { module: 'KelpieRegistry', config: 'RacyHeartbeat' },
  violates: 'heartbeat-status-sync',
  scenarios: ['false-suspicions', 'split-brain'],
  parts: () => ({ onLateHeartbeat: revive }),
});
