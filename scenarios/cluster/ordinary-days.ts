/**
 * The cluster of `kelpie-cluster` has no fault, only an operator who restarts and replaces its nodes. So the bounds of an undisturbed cluster
 * apply to the whole run.
 */
import type { NodeId, Platform, Tracer } from '../../src/core/ports.js';
import { type Scenario, type Stage } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import { actorRef } from '../../src/kelpie/values/ids.js';
import { CLUSTER } from '../shared/builders/cluster-scenario.js';
import { goalsOf, memberGoals } from '../shared/builders/coverage-goals.js';
import { clientContext, NEAR_NETWORK } from '../shared/builders/kelpie-system.js';
import type { CounterCall } from '../shared/fitness/inspection.js';
import { METER } from '../shared/fitness/meter.js';
import { Fleet, nodesInService } from '../shared/operators/fleet.js';
import { admit, drawMaintenance, isMaintenance, maintain } from '../shared/operators/maintenance.js';
import { drawClusterWorkload } from '../shared/workloads/cluster-workload.js';

/** A replacement gets a new name. In `kelpie-node`, it has that of its predecessor. */
function startFleet(stage: Stage): Fleet {
  const members = new Set<NodeId>();
  const noteMembership = ({ node, tracer }: Platform): Tracer => ({
    count: (...given) => tracer.count(...given),
    emit(event, error) {
      if (event.type === 'member.join') members.add(node);
      if (event.type === 'node.stop') members.delete(node);
      tracer.emit(event, error);
    },
  });
  return new Fleet(stage, stage.workload.nodes, {
    launch: (name) => stage.hosts.start(name, (own) => CLUSTER.serve({ ...own, tracer: noteMembership(own) }, stage)),
    isReady: ({ name }) => Promise.resolve(members.has(name)),
  });
}

function counterCalls(platform: Platform, stage: Stage): CounterCall {
  const context = clientContext(platform, stage.workload, { nodes: () => nodesInService(stage) });
  return async (node, id, operation) => {
    const answer = await context.through(node, () => context.client.invoke(actorRef(METER, id), operation, 0));
    return answer.kind === 'ok' ? Number(answer.result) : undefined;
  };
}

export const ordinaryDays: Scenario = {
  ...CLUSTER,
  id: 'ordinary-days',
  summary: 'Without any fault, an operator restarts nodes, shuts the cluster down, and starts replacements beside their predecessors',
  sometimes: goalsOf(memberGoals, 'member left in order'),
  offers: [],
  isFaultFree: () => true,
  startsHosts: true,
  // The tight bounds need a network without late messages, and the operator's calls need room.
  network: NEAR_NETWORK,
  knobs: { ...CLUSTER.knobs, capacity: { min: 100, max: 1_000, normal: 1_000 }, mailbox: { min: 100, max: 10_000, normal: 1_000 } },
  chaosMicros: [8 * SECOND, 12 * SECOND],
  draw(random, chaosMicros) {
    const workload = drawClusterWorkload(random, chaosMicros);
    const client = workload.clients + 1;
    const sizes = { client, nodes: workload.nodes, chaosMicros, kinds: 2, restartsMax: 2 * workload.nodes };
    const maintenance = drawMaintenance(random.fork('maintenance'), sizes);
    return { ...workload, isMeasured: true, hasCrowd: true, clients: client, operations: [...workload.operations, ...maintenance] };
  },
  async setUp(platform, stage) {
    const fleet = startFleet(stage);
    await admit(platform.clock, fleet, fleet.places);
    await CLUSTER.setUp?.(platform, stage);
  },
  client(platform, stage, operations) {
    if (!operations.some(isMaintenance)) return CLUSTER.client(platform, stage, operations);
    return maintain(platform, stage, operations.filter(isMaintenance), counterCalls(platform, stage));
  },
};
