/**
 * Generated actors whose states, values and results grow beyond a chunk and shrink again, are deleted, and are read by newer code. Requests are
 * repeated, so large results are read back. The audit at the end finds chunks that were left behind.
 */
import type { Scenario } from '../../src/core/scenario.js';
import { STEADY_NETWORK } from '../shared/builders/busy-scenario.js';
import { seen } from '../shared/builders/coverage-goals.js';
import { only } from '../shared/programs/generate.js';
import { programScenario } from '../shared/programs/program-scenario.js';

export const largeState: Scenario = programScenario({
  id: 'large-state',
  summary: 'States, values and results outgrow a chunk and a batch of a range read, shrink again, and are read by newer code',
  sometimes: { 'result rejected for its size': seen('invoke.end', ({ outcome }) => outcome === 'too-large') },
  features: { ...only('state', 'kv', 'lists', 'deletions', 'large', 'reusedIds', 'deployments'), limits: 'in half of the seeds' },
  // With so many activations, round-robin placement shows whether nodes take turns.
  knobs: { placement: { min: 0, max: 3, normal: 3 } },
  network: STEADY_NETWORK,
});
