/**
 * Actors are activated by a call, deactivated when idle, and activated again on the same or another node. The actors are diaries, which
 * also write in `onActivate` and `onDeactivate`. Calls arrive while an activation begins or ends. Some invocations fail after they have
 * written: the next deactivation must not save what they left in memory.
 */
import { activationGoals, commitGoals, seen } from '../shared/builders/coverage-goals.js';
import { SPOILS } from '../shared/workloads/notebook-actors.js';
import type { NotebookOperation } from '../shared/workloads/notebook-client.js';
import { notebookScenario } from '../shared/builders/notebook-scenario.js';
import type { Scenario } from '../../src/core/scenario.js';
import { drawBurstMoments, drawOperations, pickHot } from '../shared/workloads/draw-operations.js';

const DIARIES = ['diary:d1', 'diary:d2', 'diary:d3'];
const KINDS = ['write', 'write', 'write', 'read', 'spoil', 'spoil', 'repeat'] as const;

export const actorLifecycle: Scenario = notebookScenario({
  id: 'actor-lifecycle',
  summary: 'Actors are activated, deactivated when idle, and activated again while calls arrive',
  sometimes: {
    ...activationGoals,
    'writes rolled back': commitGoals['writes rolled back'],
    'actor activated without a state': seen('activate.load', ({ state }) => state === null),
  },
  // As long as the usual pause between two calls.
  knobs: { idleMicros: { min: 20_000, max: 2_000_000, normal: 150_000 } },
  targetActor: 'diary:d1',
  books: DIARIES,
  draw(random, chaosMicros) {
    const size = random.fork('sizes');
    const clients = size.between(2, 3);
    const moments = drawBurstMoments(random.fork('moments'), size.between(10, 30), chaosMicros);
    const operations = drawOperations(random, clients, moments, (own, slot): NotebookOperation => {
      const book = pickHot(own, DIARIES);
      const kind = own.pick(KINDS);
      if (kind === 'write') return { ...slot, kind, book, reads: own.int(3) };
      if (kind === 'spoil') return { ...slot, kind, book, how: own.pick(SPOILS) };
      return kind === 'read' ? { ...slot, kind, book } : { ...slot, kind, book, times: own.between(2, 3) };
    });
    return { nodes: 3, clients, operations };
  },
});
