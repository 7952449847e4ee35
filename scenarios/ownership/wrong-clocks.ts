/** The wall clocks of nodes disagree while an owner cannot renew its lease and others want its actor. No lease may depend on these clocks. */
import type { Scenario } from '../../src/core/scenario.js';
import { goalsOf, leaseGoals } from '../shared/builders/coverage-goals.js';
import { SHORT_LEASES, takeoverScenario } from '../shared/builders/takeover-scenario.js';

export const wrongClocks: Scenario = takeoverScenario({
  id: 'wrong-clocks',
  summary: 'Actors change their owners while the wall clocks of the nodes disagree',
  sometimes: goalsOf(leaseGoals, 'lease given up in time by its holder'),
  offers: ['clock', 'schedule', 'database', 'cluster'],
  books: ['notebook:b1', 'notebook:b2'],
  knobs: SHORT_LEASES,
  mainFaults: { 'clock/skew': 3, 'database/unavailable': 2 },
});
