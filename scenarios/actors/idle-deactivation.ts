/**
 * Each actor is called again just before, at, or just after the end of its idle time. So calls meet activations that are ending, and an
 * actor starts on one node while it ends on another. What `onDeactivate` writes must be neither lost nor applied twice.
 */
import { activationGoals, registryGoals } from '../shared/builders/coverage-goals.js';
import type { NotebookOperation } from '../shared/workloads/notebook-client.js';
import { notebookScenario } from '../shared/builders/notebook-scenario.js';
import type { Scenario } from '../../src/core/scenario.js';
import { drawOperations, numbered } from '../shared/workloads/draw-operations.js';

const BOOKS = numbered('diary:d', 4);
const IDLE_MICROS = 200_000;
/** Calls come up to this long after a multiple of the idle time. */
const JITTER_MICROS = 20_000;

export const idleDeactivation: Scenario = notebookScenario({
  id: 'idle-deactivation',
  summary: 'Actors are called at the very moment at which they are deactivated as idle',
  sometimes: {
    'actor deactivated for idleness': activationGoals['actor deactivated for idleness'],
    'call accepted while its actor was ending': activationGoals['call accepted while its actor was ending'],
    'what a deactivation changed was dropped': activationGoals['what a deactivation changed was dropped'],
    'actor claimed again by the life that held it': registryGoals['actor claimed again by the life that held it'],
  },
  knobs: { idleMicros: { min: IDLE_MICROS / 10, max: 2 * IDLE_MICROS, normal: IDLE_MICROS } },
  targetActor: 'diary:d1',
  books: BOOKS,
  draw(random, chaosMicros) {
    const size = random.fork('sizes');
    const clients = size.between(2, 4);
    const own = random.fork('moments');
    const turns = Math.min(size.between(6, 14), Math.floor(chaosMicros / (IDLE_MICROS + JITTER_MICROS)));
    const moments = Array.from({ length: turns }, (_, i) => i * IDLE_MICROS + own.int(JITTER_MICROS)).flatMap((at) =>
      // In one of three cases two clients call at once.
      own.chance(1, 3) ? [at, at] : [at],
    );
    const operations = drawOperations(random, clients, moments, (by, slot): NotebookOperation => {
      const book = by.pick(BOOKS.slice(0, 2));
      if (by.chance(1, 6)) return { ...slot, kind: 'write', book: by.pick(BOOKS), reads: 0 };
      return by.chance(2, 3) ? { ...slot, kind: 'write', book, reads: by.int(2) } : { ...slot, kind: 'read', book };
    });
    return { nodes: 3, clients, operations };
  },
});
