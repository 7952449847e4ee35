/**
 * Nodes are permanently replaced by nodes with new names, as deployments with generated names do: one after the other in an upgrade, or all at
 * once after they were lost. The new nodes must become the cluster, and the actors of the old ones must answer again.
 */
import type { ActorType } from '../../src/kelpie/actor/actor.js';
import { Membership } from '../../src/kelpie/membership/membership.js';
import type { KelpieParts } from '../../src/kelpie/parts.js';
import type { Platform } from '../../src/core/ports.js';
import { memberGoals, seen } from '../shared/builders/coverage-goals.js';
import { type BaseOperation, drawBurstMoments, drawOperations, numbered, pickHot } from '../shared/workloads/draw-operations.js';
import { notebookActors } from '../shared/workloads/notebook-actors.js';
import { drawNoteOrRead, type NotebookOperation } from '../shared/workloads/notebook-client.js';
import { notebookScenario } from '../shared/builders/notebook-scenario.js';
import { performOnSchedule } from '../shared/builders/kelpie-system.js';
import { type Scenario, serverIds, type Stage } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import { type Fleet, fleetOf, nodesInService, withFleet } from '../shared/operators/fleet.js';

const BOOKS = numbered('notebook:b', 3);
/** Clients 1 and 2 use notebooks. */
const OPERATOR = 3;

/** `lost`: all nodes die at once. `rolling`: each one stops in order after its successor was started. */
type Replacement = BaseOperation & { readonly kind: 'replace'; readonly how: 'lost' | 'rolling' };

async function replace(fleet: Fleet, how: Replacement['how']): Promise<void> {
  const old = fleet.names;
  if (how === 'lost') for (const node of old) fleet.lose(node);
  for (const node of old) {
    fleet.add();
    if (how === 'lost') continue;
    await fleet.find(node)?.stop();
    fleet.lose(node);
  }
}

/** What the code of the new nodes has changed. */
const NEXT_VERSION: Partial<ActorType> = {
  version: 1,
  migrate: (state) => ({ ...(state as object), upgraded: true }),
  idleMicros: 3 * SECOND,
};

const REPLACEMENTS_MAX = 2;

const notebooks = notebookScenario({
  id: 'replaced-nodes',
  summary: 'Nodes are permanently replaced by nodes with new names, one by one or all at once',
  sometimes: {
    'cluster taken over from members that are gone': seen('primary.takeover'),
    'record of a node that is gone removed': seen('node.forget'),
    'member left in order': memberGoals['member left in order'],
    'node let in by a member': memberGoals['node let in by a member'],
  },
  offers: ['network', 'schedule', 'database'],
  chaosMicros: [10 * SECOND, 15 * SECOND, 20 * SECOND],
  knobs: { goneNodesKept: { min: 0, max: 3, normal: 1 } },
  targetActor: 'notebook:b1',
  books: BOOKS,
  writtenInSetUp: true,
  program({ node, clock }, { workload }) {
    const seeds = serverIds(workload);
    const actors = notebookActors(clock).map((type) => (seeds.includes(node) ? type : { ...type, ...NEXT_VERSION }));
    return { actors, services: [new Membership({ seeds })] };
  },
  // As by a registry of services.
  nodesKnownTo: (_client, workload, hosts) => () => nodesInService({ hosts, workload }),
  draw(random, chaosMicros) {
    const size = random.fork('sizes');
    const nodes = size.between(1, 3);
    const moments = drawBurstMoments(random.fork('moments'), size.between(6, 14), chaosMicros);
    const operations = drawOperations(random, 2, moments, (own, slot) => drawNoteOrRead(own, slot, pickHot(own, BOOKS), 2));
    const replacements = Array.from({ length: size.between(1, REPLACEMENTS_MAX) }, (_, i) => {
      const own = random.fork(`replacement ${i}`);
      const how = own.pick(['lost', 'rolling'] as const);
      return { op: `c${OPERATOR}-${i}`, client: OPERATOR, atMicros: own.int(chaosMicros), deadlineMicros: SECOND, kind: 'replace', how };
    });
    // The operator is no user of notebooks: its operations are only performed below.
    return { nodes, clients: OPERATOR, operations: [...operations, ...(replacements as unknown as readonly NotebookOperation[])] };
  },
});

export const replacedNodes: Scenario<KelpieParts> = withFleet({
  ...notebooks,
  client(platform: Platform, stage: Stage<KelpieParts>, operations) {
    const replacements = operations.filter(({ client }) => client === OPERATOR) as unknown as readonly Replacement[]; // `draw` made them
    if (replacements.length === 0) return notebooks.client(platform, stage, operations);
    return performOnSchedule(platform, replacements, ({ how }) => replace(fleetOf(stage), how));
  },
});
