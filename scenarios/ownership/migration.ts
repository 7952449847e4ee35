/**
 * Operators migrate actors back and forth while these are called: the same actor twice at once, to the node where it already is, or to a
 * node that is down. Either end may die at every step of a migration. An actor must never be active on two nodes or stay unavailable, and
 * must keep every acknowledged note.
 */
import { Migrations } from '../../src/kelpie/migration/migrations.js';
import { migrationGoals } from '../shared/builders/coverage-goals.js';
import { drawNoteOrRead, type NotebookOperation } from '../shared/workloads/notebook-client.js';
import { notebookScenario } from '../shared/builders/notebook-scenario.js';
import type { Scenario } from '../../src/core/scenario.js';
import { drawBurstMoments, drawOperations, pickHot, numbered } from '../shared/workloads/draw-operations.js';

const BOOKS = ['notebook:b1', 'diary:d1'];

export const migration: Scenario = notebookScenario({
  id: 'migration',
  summary: 'Actors migrate between nodes while they are called and nodes die',
  sometimes: migrationGoals,
  offers: ['network', 'process', 'schedule', 'database', 'cluster'],
  faultFactor: 2,
  knobs: {
    migrationCooldownMicros: { min: 0, max: 500_000, normal: 20_000 },
    migrationStepMicros: { min: 500_000, max: 4_000_000, normal: 2_000_000 },
  },
  targetActor: 'notebook:b1',
  books: BOOKS,
  writtenInSetUp: true,
  program: () => ({ services: [new Migrations()] }),
  draw(random, chaosMicros) {
    const size = random.fork('sizes');
    const nodes = size.between(3, 4);
    const moments = drawBurstMoments(random.fork('moments'), size.between(10, 24), chaosMicros);
    const operations = drawOperations(random, 3, moments, (own, slot): NotebookOperation => {
      const book = pickHot(own, BOOKS);
      if (own.chance(2, 5)) return { ...slot, kind: 'migrate', book, to: own.pick(numbered('n', nodes)) };
      // The source serves all waiting calls before it lets the actor go. Long ones give the target time to die meanwhile.
      if (own.chance(1, 4)) return { ...slot, kind: 'burst', book, times: own.between(2, 4), reads: own.pick([0, 10, 40]) };
      return drawNoteOrRead(own, slot, book, 4);
    });
    return { nodes, clients: 3, operations };
  },
});
