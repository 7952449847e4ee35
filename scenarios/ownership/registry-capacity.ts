/**
 * There are more actors than places for them. Claims compete for the last place of a node, calls are redirected to nodes with room, and
 * some wait until an idle actor is deactivated. The counts in the registry must match the placements, whichever node dies in between.
 */
import { loadGoals, registryGoals } from '../shared/builders/coverage-goals.js';
import { drawNoteOrRead, type NotebookOperation } from '../shared/workloads/notebook-client.js';
import { notebookScenario } from '../shared/builders/notebook-scenario.js';
import type { Scenario } from '../../src/core/scenario.js';
import { drawBurstMoments, drawOperations, numbered } from '../shared/workloads/draw-operations.js';

export const registryCapacity: Scenario = notebookScenario({
  id: 'registry-capacity',
  summary: 'There are more actors than places on the nodes, and claims compete for the last ones',
  sometimes: {
    'claim refused for capacity': registryGoals['claim refused for capacity'],
    'claim sent elsewhere by placement': registryGoals['claim sent elsewhere by placement'],
    'placement of an earlier life swept away': registryGoals['placement of an earlier life swept away'],
    'client told that it was too much': loadGoals['client told that it was too much'],
  },
  knobs: {
    capacity: { min: 1, max: 4, normal: 2 },
    idleMicros: { min: 50_000, max: 1_000_000, normal: 300_000 },
    placement: { min: 0, max: 3, normal: 0 },
  },
  targetActor: 'notebook:b1',
  draw(random, chaosMicros) {
    const size = random.fork('sizes');
    const clients = size.between(2, 4);
    const books = numbered('notebook:b', size.between(7, 10));
    const moments = drawBurstMoments(random.fork('moments'), size.between(12, 30), chaosMicros);
    const operations = drawOperations(random, clients, moments, (own, slot): NotebookOperation => {
      const book = own.pick(books);
      return drawNoteOrRead(own, slot, book, 3);
    });
    return { nodes: 3, clients, books, operations };
  },
  books: ({ books }) => books,
});
