/** Forwarded calls and the steps of migrations get lost, or arrive after their senders have given up. */
import type { Scenario } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import { busyScenario } from '../shared/builders/busy-scenario.js';
import { callGoals, goalsOf, migrationGoals, seen } from '../shared/builders/coverage-goals.js';

export const failingLinks: Scenario = busyScenario({
  id: 'failing-links',
  summary: 'The messages of a busy cluster are lost and delayed, many times in each run',
  sometimes: {
    ...goalsOf(callGoals, 'forward to a node that was not the owner'),
    ...goalsOf(migrationGoals, 'migration aborted after its actor was stopped'),
    'migration aborted after its actor has stopped': seen('migrate.abort', ({ step }) => step === 'transfer'),
  },
  chaosMicros: [30 * SECOND],
  knobs: {
    hops: { min: 1, max: 3, normal: 1 },
    forwardMicros: { min: 500_000, max: 2 * SECOND, normal: 500_000 },
    migrationStepMicros: { min: 500_000, max: 2 * SECOND, normal: 500_000 },
  },
  mainFaults: {
    'network/loss': 8,
    'network/delay': 4,
    'network/partition-oneway': 3,
    'network/connection-exhaustion': 2,
    'cluster/call-timeout': 4,
  },
});
