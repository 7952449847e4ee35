/**
 * An actor under constant load passes from node to node: its node dies, stops gracefully, or cannot renew the lease in time. Two nodes must
 * never serve the actor at once, and it must soon be available again.
 */
import { leaseGoals, registryGoals } from '../shared/builders/coverage-goals.js';
import { drawNoteOrRead, type NotebookOperation } from '../shared/workloads/notebook-client.js';
import { notebookScenario } from '../shared/builders/notebook-scenario.js';
import type { Scenario } from '../../src/core/scenario.js';
import { drawOperations, pickHot, evenMoments } from '../shared/workloads/draw-operations.js';
import { SECOND } from '../../src/core/time.js';

const BOOKS = ['notebook:b1', 'notebook:b2'];

export const leaseHandover: Scenario = notebookScenario({
  id: 'lease-handover',
  summary: 'Actors under constant load change nodes, as nodes die, stop or lose their leases',
  sometimes: {
    'actor taken over from a holder that was gone': leaseGoals['actor taken over from a holder that was gone'],
    'lease given up in time by its holder': leaseGoals['lease given up in time by its holder'],
    'lease renewed after it was judged as expired': leaseGoals['lease renewed after it was judged as expired'],
    'actor claimed by a later life of its node': registryGoals['actor claimed by a later life of its node'],
    'release that found another holder': registryGoals['release that found another holder'],
  },
  offers: ['process', 'clock', 'schedule', 'database', 'cluster'],
  faultFactor: 2,
  // Long enough for the actor to change nodes several times.
  chaosMicros: [6 * SECOND, 10 * SECOND, 15 * SECOND],
  knobs: {
    leaseMicros: { min: 2_500_000, max: 4 * SECOND, normal: 2_500_000 },
    leaseRenewMicros: { min: 300_000, max: 800_000, normal: 600_000 },
    idleMicros: { min: SECOND, max: 20 * SECOND, normal: 20 * SECOND },
  },
  targetActor: BOOKS[0] ?? '',
  books: BOOKS,
  writtenInSetUp: true,
  draw(random, chaosMicros) {
    const count = random.fork('sizes').between(12, 30);
    // Without pauses, so that a call is always waiting when the holder fails.
    const moments = evenMoments(count, chaosMicros);
    const operations = drawOperations(random, 3, moments, (own, slot): NotebookOperation => {
      const book = pickHot(own, BOOKS);
      if (own.chance(1, 3)) return { ...slot, kind: 'jot', book };
      return drawNoteOrRead(own, slot, book, 3);
    });
    return { nodes: 3, clients: 3, operations };
  },
});
