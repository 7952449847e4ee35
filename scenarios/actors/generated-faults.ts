/** Generated actors while commits conflict, responses are lost and nodes stop in every run, so that their code runs again and again. */
import type { Scenario } from '../../src/core/scenario.js';
import { STEADY_NETWORK } from '../shared/builders/busy-scenario.js';
import { commitGoals, seen } from '../shared/builders/coverage-goals.js';
import { programScenario } from '../shared/programs/program-scenario.js';

export const generatedFaults: Scenario = programScenario({
  id: 'generated-faults',
  summary: 'The code of generated actors runs again after conflicts, lost responses and lost nodes',
  sometimes: {
    'invocation tried again': commitGoals['invocation tried again'],
    'call between actors repeated': seen('request.duplicate', ({ request }) => request.includes('/')),
  },
  variesNodes: true,
  features: { reminders: 'always', large: 'never', limits: 'never' },
  // So that calls which code has not awaited take the places of later ones.
  knobs: { callsInFlight: { min: 1, max: 10, normal: 2 } },
  network: STEADY_NETWORK,
  mainFaults: {
    'database/conflict': 4,
    'database/commit-unknown-applied': 2,
    'database/commit-unknown-lost': 2,
    'cluster/lease-expiry-in-pause': 2,
    'network/loss': 1,
    'crash/graceful-stop': 1,
    'crash/kill': 1,
  },
});
