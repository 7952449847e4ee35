/**
 * Where an inactive actor is activated. Each case uses one of the placement strategies. Nodes decide by outdated lists of the other nodes,
 * ask nodes that are down or full, and redirect claims to each other. The actor must end up on one node, the registry must name that node,
 * and the node must count the actor.
 */
import { PLACEMENT_STRATEGIES } from '../../src/kelpie/settings/config.js';
import { registryGoals, seen } from '../shared/builders/coverage-goals.js';
import type { NotebookOperation } from '../shared/workloads/notebook-client.js';
import { notebookScenario } from '../shared/builders/notebook-scenario.js';
import type { Scenario } from '../../src/core/scenario.js';
import { drawBurstMoments, drawOperations, numbered } from '../shared/workloads/draw-operations.js';

export const placement: Scenario = notebookScenario({
  id: 'placement',
  summary: 'Actors are placed by one of four strategies, on the basis of outdated lists of nodes',
  sometimes: {
    'claim sent elsewhere by placement': registryGoals['claim sent elsewhere by placement'],
    'node asked to claim an actor': seen('forward', ({ place }) => place),
    'node asked to claim an actor did not answer': seen('forward.fail', ({ why }) => why === 'timeout'),
    'claim lost to another node': registryGoals['claim lost to another node'],
  },
  knobs: {
    idleMicros: { min: 50_000, max: 2_000_000, normal: 200_000 },
    nodeListMicros: { min: 0, max: 2_000_000, normal: 500_000 },
  },
  targetActor: 'notebook:b1',
  draw(random, chaosMicros) {
    const size = random.fork('sizes');
    const nodes = size.between(3, 5);
    const strategy = size.pick(PLACEMENT_STRATEGIES);
    const books = numbered('notebook:b', size.between(4, 8));
    const moments = drawBurstMoments(random.fork('moments'), size.between(10, 24), chaosMicros);
    const operations = drawOperations(random, 3, moments, (own, slot): NotebookOperation => {
      const book = own.pick(books);
      return own.chance(1, 2) ? { ...slot, kind: 'write', book, reads: 0 } : { ...slot, kind: 'read', book };
    });
    return { nodes, clients: 3, strategy, books, operations };
  },
  books: ({ books }) => books,
  program: (_, { workload }) => ({ config: { placement: workload.strategy } }),
});
