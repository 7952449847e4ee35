/**
 * All clients call one inactive actor at the same moment, each through another node. The actor is soon idle and released, and the next race
 * begins, sometimes while the last holder is still releasing it. Exactly one node may win each race.
 */
import { callGoals, registryGoals } from '../shared/builders/coverage-goals.js';
import { drawNoteOrRead, type NotebookOperation } from '../shared/workloads/notebook-client.js';
import { notebookScenario } from '../shared/builders/notebook-scenario.js';
import { serverIds, type Scenario } from '../../src/core/scenario.js';
import { drawRounds, numbered, evenMoments } from '../shared/workloads/draw-operations.js';
import { SECOND } from '../../src/core/time.js';

const BOOKS = numbered('notebook:b', 3);

export const singleActivationRace: Scenario = notebookScenario({
  id: 'single-activation-race',
  summary: 'All clients call one inactive actor at the same moment, each through another node',
  sometimes: {
    'two nodes claimed one actor at once': registryGoals['two nodes claimed one actor at once'],
    'claim lost to another node': registryGoals['claim lost to another node'],
    'claim whose answer was lost, found applied': registryGoals['claim whose answer was lost, found applied'],
    'actor claimed again by the life that held it': registryGoals['actor claimed again by the life that held it'],
    'call forwarded': callGoals['call forwarded'],
  },
  // Without the knob `placement`: each node claims the actor for itself.
  offers: ['network', 'process', 'schedule', 'database', 'cluster'],
  faultFactor: 2,
  knobs: { idleMicros: { min: 20_000, max: 400_000, normal: 80_000 }, leaseMicros: { min: 2_500_000, max: 3 * SECOND, normal: 2_500_000 } },
  targetActor: 'notebook:b1',
  books: BOOKS,
  nodesKnownTo: (client, workload) => nodesFrom(client, serverIds(workload)),
  draw(random, chaosMicros) {
    const size = random.fork('sizes');
    const nodes = size.between(3, 5);
    const rounds = size.between(3, 8);
    const moments = evenMoments(rounds, chaosMicros);
    const operations = drawRounds(random, nodes, moments, (own, slot, round): NotebookOperation => {
      // All clients of a round call the same notebook.
      const book = BOOKS[round % BOOKS.length] ?? BOOKS[0] ?? '';
      return drawNoteOrRead(own, slot, book, 2);
    });
    return { nodes, clients: nodes, operations };
  },
  small: () => ({
    workload: { nodes: 3, clients: 2, operations: [1, 2].map(smallWrite) },
    chaosMicros: 4 * SECOND,
    readyMicros: SMALL_READY_MICROS,
    seed: 1,
  }),
});

/** All nodes have registered by then. */
const SMALL_READY_MICROS = 2 * SECOND;
/** Two clients that write in the same notebook at once are enough for a race. */
const smallWrite = (client: number): NotebookOperation => ({
  op: `c${client}-0`,
  client,
  atMicros: SMALL_READY_MICROS,
  deadlineMicros: 4 * SECOND,
  kind: 'write',
  book: 'notebook:b1',
  reads: 0,
});

/** Each client asks a node of its own, and a second one when that is down. The clients that set up and verify ask all nodes. */
function nodesFrom(client: string, nodes: readonly string[]): readonly string[] {
  const own = nodes.indexOf(client.replace('c', 'n'));
  return own < 0 ? nodes : [nodes[own], nodes[(own + 1) % nodes.length]].filter((node) => node !== undefined);
}
