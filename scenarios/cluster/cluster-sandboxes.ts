/** The cluster of `kelpie-cluster` with sandboxes as well. Only here does every family of faults meet every subsystem. */
import { CLUSTER } from '../shared/builders/cluster-scenario.js';
import { type BoxOperation, type ClusterWorkload, drawClusterWorkload } from '../shared/workloads/cluster-workload.js';
import { sandboxFailoverGoals } from '../shared/builders/coverage-goals.js';
import { drawOperations, evenMoments, numbered } from '../shared/workloads/draw-operations.js';
import { type Scenario, serverIds } from '../../src/core/scenario.js';

const BOXES = numbered('s', 2);

export const clusterSandboxes: Scenario = {
  ...CLUSTER,
  id: 'cluster-sandboxes',
  summary: 'A whole cluster also runs programs in sandboxes, under every family of faults',
  offers: [...CLUSTER.offers, 'sandbox'],
  sometimes: sandboxFailoverGoals,
  chaosMicros: [4_000_000, 8_000_000, 12_000_000],
  draw(random, chaosMicros): ClusterWorkload {
    const workload = drawClusterWorkload(random, chaosMicros);
    const client = workload.clients + 1;
    const own = random.fork('boxes');
    const commands = drawOperations(own, 1, evenMoments(own.between(4, 8), chaosMicros), (one, slot, i): BoxOperation => {
      const common = { ...slot, client, op: `c${client}-s${i}`, box: one.pick(BOXES) };
      return one.chance(1, 4)
        ? { ...common, kind: 'teleport', to: one.pick(serverIds(workload)) }
        : { ...common, kind: 'append', wasm: false };
    });
    return { ...workload, clients: client, boxes: BOXES, operations: [...workload.operations, ...commands] };
  },
};
