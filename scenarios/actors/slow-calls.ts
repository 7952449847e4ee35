/**
 * Calls that wait for something slow between reading and writing, as actors do that ask a model. Some take longer than a transaction may
 * last, and some longer than their callers wait.
 */
import { loadGoals, seen } from '../shared/builders/coverage-goals.js';
import type { NotebookOperation } from '../shared/workloads/notebook-client.js';
import { notebookScenario } from '../shared/builders/notebook-scenario.js';
import type { Scenario } from '../../src/core/scenario.js';
import { drawOperations, evenMoments, numbered, pickHot } from '../shared/workloads/draw-operations.js';
import { SECOND } from '../../src/core/time.js';

const BOOKS = numbered('notebook:b', 3);

export const slowCalls: Scenario = notebookScenario({
  id: 'slow-calls',
  summary: 'Calls take longer than a transaction or their callers wait',
  sometimes: {
    ...loadGoals,
    'call stopped before its code ended': seen('invoke.end', ({ codeRuns }) => codeRuns === true),
    'commit after the transaction of its reads became too old': seen('commit.start', ({ renewed }) => renewed === true),
  },
  knobs: { invocationMicros: { min: 8 * SECOND, max: 20 * SECOND, normal: 15 * SECOND } },
  targetActor: 'notebook:b1',
  books: BOOKS,
  draw(random, chaosMicros) {
    const size = random.fork('sizes');
    const clients = size.between(2, 4);
    const moments = evenMoments(size.between(6, 14), chaosMicros);
    const operations = drawOperations(random, clients, moments, (own, slot): NotebookOperation => {
      const book = pickHot(own, BOOKS);
      if (own.chance(1, 4)) return { ...slot, kind: 'read', book };
      const micros = own.pick([SECOND / 10, SECOND, 3 * SECOND, 7 * SECOND]);
      return { ...slot, kind: 'ponder', book, micros: own.between(micros / 2, micros) };
    });
    return { nodes: 3, clients, operations };
  },
});
