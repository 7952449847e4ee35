/**
 * Nodes stop gracefully and restart while they are called: with queued calls, with invocations that outlast the drain period, and with
 * activations that begin or end. Every call must be executed or refused. An actor that is not released in time must become free when its
 * lease expires.
 */
import { activationGoals, registryGoals, stopGoals } from '../shared/builders/coverage-goals.js';
import type { NotebookOperation } from '../shared/workloads/notebook-client.js';
import { notebookScenario } from '../shared/builders/notebook-scenario.js';
import type { Scenario } from '../../src/core/scenario.js';
import { drawBurstMoments, drawOperations, pickHot } from '../shared/workloads/draw-operations.js';
import { SECOND } from '../../src/core/time.js';

const BOOKS = ['notebook:b1', 'notebook:b2', 'diary:d1'];

const scenario = notebookScenario({
  id: 'shutdown-restart',
  summary: 'Nodes stop gracefully and restart under load, with more calls than they can finish',
  sometimes: {
    ...stopGoals,
    'actor deactivated by a shutdown': activationGoals['actor deactivated by a shutdown'],
    'placement of an earlier life swept away': registryGoals['placement of an earlier life swept away'],
  },
  offers: ['process', 'schedule', 'database', 'cluster'],
  faultFactor: 3,
  chaosMicros: [3 * SECOND, 6 * SECOND, 10 * SECOND],
  knobs: { drainMicros: { min: 0, max: SECOND, normal: 20_000 } },
  targetActor: 'notebook:b1',
  books: BOOKS,
  draw(random, chaosMicros) {
    const size = random.fork('sizes');
    const moments = drawBurstMoments(random.fork('moments'), size.between(10, 24), chaosMicros);
    const operations = drawOperations(random, 3, moments, (own, slot): NotebookOperation => {
      const book = pickHot(own, BOOKS);
      if (own.chance(1, 3)) return { ...slot, kind: 'burst', book, times: own.between(2, 4), reads: own.pick([0, 10, 40]) };
      return own.chance(2, 3) ? { ...slot, kind: 'write', book, reads: own.pick([0, 20]) } : { ...slot, kind: 'read', book };
    });
    return { nodes: 3, clients: 3, operations };
  },
});

export const shutdownRestart: Scenario = { ...scenario, mainFaults: { 'crash/graceful-stop': 2 } };
