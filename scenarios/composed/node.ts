/** The program of a node. Like `kelpie-node`, it has every service and every type of actor, whatever its clients use. */
import type { Micros, Platform, Transport } from '../../src/core/ports.js';
import { serverIds, type Stage } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import type { ActorType } from '../../src/kelpie/actor/actor.js';
import { clusterServices } from '../../src/kelpie/cluster-services.js';
import { StoreCheck } from '../../src/kelpie/membership/store-check.js';
import { SandboxNode } from '../../src/kelpie/sandboxes/sandbox-node.js';
import { KelpieError } from '../../src/kelpie/values/errors.js';
import { applicationActors } from '../applications/application-client.js';
import { STANDING_TIMERS } from '../shared/builders/held-resources.js';
import { serveWatched } from '../shared/builders/kelpie-system.js';
import { sandboxNode } from '../shared/builders/sandbox-scenario.js';
import { overriding } from '../drills/rig/store.js';
import { ownProgram, programActors, programOperator } from '../shared/programs/program-actors.js';
import { agentProgram } from '../shared/workloads/agent-program.js';
import { alarmType } from '../shared/workloads/alarm-actor.js';
import { bankActors } from '../shared/workloads/bank.js';
import { notebookActors } from '../shared/workloads/notebook-actors.js';
import { type Cluster, clusterOf } from './cluster.js';
import { replaceOrdinaryInputs } from '../shared/programs/plain-inputs.js';
import { planOf } from './plan.js';
import { settingsOf } from './settings.js';
import { agentServices } from './workloads/agents.js';
import type { Runtime } from '../../src/kelpie/runtime.js';
import { sweepEarlierIncarnations } from '../../src/kelpie/ownership/earlier-incarnations.js';

/** The default of `kelpie-node`. */
const STOP_MICROS_MAX: Micros = 60_000_000;

const SWEEP_DELAY_MICROS: Micros = 3 * SECOND;

/** What the code of upgraded nodes has changed in notebooks. */
const NEXT_VERSION: Partial<ActorType> = {
  version: 1,
  migrate: (state) => ({ ...(state as object), upgraded: true }),
  idleMicros: 3 * SECOND,
};

const lateSweep =
  (cluster: Cluster) =>
  (runtime: Runtime): Promise<void> =>
    cluster.sweepDelays > 0 && runtime.incarnation > 1
      ? runtime.platform.clock.sleep(SWEEP_DELAY_MICROS).then(() => sweepEarlierIncarnations(runtime))
      : sweepEarlierIncarnations(runtime);

function tapped(transport: Transport, { messageWatchers }: Cluster): Transport {
  return overriding(transport, {
    send(to, bytes) {
      for (const watcher of messageWatchers) watcher(to, bytes);
      return transport.send(to, bytes);
    },
  });
}

export async function serveComposed(given: Platform, stage: Stage): Promise<void> {
  const { isShipped, membership } = planOf(stage.workload);
  const cluster = clusterOf(stage);
  const platform: Platform = {
    ...given,
    tracer: cluster.watching(given.node, given.tracer),
    database: cluster.store.seenThrough(given.database),
    transport: tapped(given.transport, cluster),
    services: agentServices(given, stage.workload),
  };
  const peers = cluster.roster.nodes.filter((node) => node !== given.node);
  const agents = agentProgram(platform, stage);
  const sandboxes = isShipped ? new SandboxNode({}) : sandboxNode({ max: 2, ready: given.node === 'n3' ? 1 : 0 });
  const version = stage.rollout && (stage.isPrevious === true ? 1 : 2);
  const ofCluster = clusterServices(membership === 'first-seeds' ? serverIds(stage.workload) : peers).filter(
    ({ name }) => membership !== 'none' || name !== 'membership',
  );
  const served = serveWatched(platform, stage, {
    hooks: { sweep: lateSweep(cluster) },
    config: settingsOf(given.node, planOf(stage.workload), stage.knobs),
    inputScope: replaceOrdinaryInputs(),
    stopMicrosMax: STOP_MICROS_MAX,
    actors: [
      ...bankActors,
      alarmType,
      ...notebookActors(platform.clock).map((type) => (cluster.isUpgraded(given.node) ? { ...type, ...NEXT_VERSION } : type)),
      ...programActors(platform, stage.hosts, version),
      ...applicationActors(platform, stage),
      ...agents.actors,
      ...sandboxes.actors,
    ],
    services: [new StoreCheck(peers), ...ofCluster, ...agents.services, sandboxes, ownProgram(stage.hosts), programOperator()],
    // One more sweeps the sandboxes, and the check of the store keeps asking each peer that has not responded.
    standingTimers: STANDING_TIMERS + 1 + peers.length,
  });
  // A node refuses to start while its own record is damaged, and healing starts it again.
  await served.catch((error: unknown) => {
    if (!(error instanceof KelpieError && error.code === 'corrupted' && cluster.store.damages.size > 0)) throw error;
  });
}
