/**
 * More calls than the cluster can handle: bursts hit one slow actor and nodes with short queues. A refused call must get an error and an
 * accepted call an answer, and no queue may exceed its limit.
 */
import { loadGoals } from '../shared/builders/coverage-goals.js';
import type { NotebookOperation } from '../shared/workloads/notebook-client.js';
import { notebookScenario } from '../shared/builders/notebook-scenario.js';
import type { Scenario } from '../../src/core/scenario.js';
import { drawBurstMoments, drawOperations, drawChainOrder, pickHot, numbered } from '../shared/workloads/draw-operations.js';

const BOOKS = numbered('notebook:b', 3);

export const backpressure: Scenario = notebookScenario({
  id: 'backpressure',
  summary: 'Bursts of calls overload slow actors and nodes with short queues',
  sometimes: loadGoals,
  knobs: {
    pendingPerActor: { min: 1, max: 6, normal: 3 },
    mailbox: { min: 2, max: 12, normal: 6 },
    callsInFlight: { min: 1, max: 3, normal: 2 },
  },
  targetActor: 'notebook:b1',
  books: BOOKS,
  draw(random, chaosMicros) {
    const size = random.fork('sizes');
    const clients = size.between(2, 4);
    const moments = drawBurstMoments(random.fork('moments'), size.between(4, 10), chaosMicros);
    const chains = drawChainOrder(random.fork('ways'));
    const operations = drawOperations(random, clients, moments, (own, drawn): NotebookOperation => {
      const slot = chains.withDeadline(drawn);
      const book = pickHot(own, BOOKS);
      if (own.chance(1, 2)) return { ...slot, kind: 'burst', book, times: own.between(3, 8), reads: own.pick([0, 4, 10]) };
      if (own.chance(1, 3)) return { ...slot, kind: 'repeat', book, times: own.between(2, 4) };
      return own.chance(1, 2)
        ? { ...slot, kind: 'relay', path: chains.order(own.shuffle(['b1', 'b2', 'b3'])), fanOut: own.pick([0, 2, 4]) }
        : { ...slot, kind: 'read', book };
    });
    return { nodes: 3, clients, operations };
  },
});
