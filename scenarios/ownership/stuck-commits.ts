/** The commits of an owner wait in the database until another node has taken its actor over and has written to it. They must then conflict. */
import type { Scenario } from '../../src/core/scenario.js';
import { goalsOf, leaseGoals } from '../shared/builders/coverage-goals.js';
import { SHORT_LEASES, takeoverScenario } from '../shared/builders/takeover-scenario.js';

export const stuckCommits: Scenario = takeoverScenario({
  id: 'stuck-commits',
  summary: 'Commits of an owner are held back until another node has taken over its actor',
  sometimes: goalsOf(leaseGoals, 'actor taken over from a holder that was gone'),
  offers: ['process', 'schedule', 'database', 'cluster'],
  books: ['notebook:b1'],
  knobs: SHORT_LEASES,
  mainFaults: { 'database/stuck-commits': 2 },
});
