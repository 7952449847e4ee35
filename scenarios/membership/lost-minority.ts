/**
 * A minority of the nodes dies under faults and never returns, while clients still know their names. Healing restarts the nodes that faults have
 * killed, so elsewhere a cluster may just wait for them. Here the others must serve, and again after they have all restarted.
 */
import type { NodeId } from '../../src/core/ports.js';
import { type Scenario, serverIds } from '../../src/core/scenario.js';
import { Membership } from '../../src/kelpie/membership/membership.js';
import type { KelpieParts } from '../../src/kelpie/parts.js';
import { performOnSchedule } from '../shared/builders/kelpie-system.js';
import { drawSteadyUse, notebookScenario } from '../shared/builders/notebook-scenario.js';
import { fleetOf, withFleet } from '../shared/operators/fleet.js';
import { type BaseOperation, numbered } from '../shared/workloads/draw-operations.js';
import type { NotebookOperation } from '../shared/workloads/notebook-client.js';

const BOOKS = numbered('notebook:b', 4);
/** The clients before it use notebooks. */
const OPERATOR = 3;

type Loss = BaseOperation & { readonly kind: 'lose'; readonly node: NodeId };

const notebooks = notebookScenario({
  id: 'lost-minority',
  summary: 'A minority of the nodes dies and never returns, and the others serve before and after a restart',
  sometimes: {},
  offers: ['network', 'clock', 'schedule', 'database'],
  books: BOOKS,
  writtenInSetUp: true,
  // Without membership, only their leases free the actors.
  program: (_, { workload }) => ({ services: workload.hasMembers ? [new Membership({ seeds: serverIds(workload) })] : [] }),
  draw(random, chaosMicros) {
    const use = drawSteadyUse(random, chaosMicros, { clients: OPERATOR - 1, books: BOOKS, readsBelow: 2 });
    const own = random.fork('losses');
    const minority = own.shuffle(serverIds(use)).slice(0, Math.floor((use.nodes - 1) / 2));
    const losses = minority.map(
      (node): Loss => ({ op: `lose-${node}`, client: OPERATOR, atMicros: own.int(chaosMicros), deadlineMicros: 1, kind: 'lose', node }),
    );
    // The operator is no user of notebooks: its operations are only performed below.
    const operations = [...use.operations, ...(losses as unknown as readonly NotebookOperation[])];
    return { nodes: use.nodes, clients: OPERATOR, hasMembers: own.chance(2, 3), operations };
  },
  betweenRounds: (platform, stage) => fleetOf(stage).restartAll(platform),
});

export const lostMinority: Scenario<KelpieParts> = withFleet({
  ...notebooks,
  client(platform, stage, operations) {
    const losses = operations.filter(({ client }) => client === OPERATOR) as unknown as readonly Loss[]; // `draw` made them
    if (losses.length === 0) return notebooks.client(platform, stage, operations);
    return performOnSchedule(platform, losses, async ({ node }) => fleetOf(stage).lose(node));
  },
});
