/** Each transaction of a busy cluster may conflict, hang, or end with an unknown result, including those that recover from the previous failure. */
import type { Scenario } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import { busyScenario } from '../shared/builders/busy-scenario.js';
import { activationGoals, commitGoals, goalsOf, leaseGoals, migrationGoals, seen } from '../shared/builders/coverage-goals.js';

export const failingCommits: Scenario = busyScenario({
  id: 'failing-commits',
  summary: 'The transactions of a busy cluster fail in every way, many times in each run',
  sometimes: {
    ...goalsOf(commitGoals, 'commit conflicted', 'unknown commit found not applied', 'invocation tried again'),
    ...goalsOf(activationGoals, 'activation failed', 'activation dropped', 'what a deactivation changed was dropped'),
    ...goalsOf(migrationGoals, 'move whose answer was lost, found applied', 'migration aborted after the transfer'),
    ...goalsOf(leaseGoals, 'actor taken over from a holder that was gone', 'lease renewed after it was judged as expired'),
    'indeterminate commit found lost': seen('commit.resolved', ({ applied }) => !applied),
    'indeterminate move found applied': seen('migrate.move', ({ version }) => version < 0),
  },
  chaosMicros: [30 * SECOND],
  knobs: { storeMicros: { min: 2 * SECOND, max: 5 * SECOND, normal: 2 * SECOND } },
  mainFaults: {
    'database/commit-unknown-applied': 10,
    'database/commit-unknown-lost': 8,
    'database/client-clock-timeout': 6,
    'database/commit-after-timeout': 6,
    'database/conflict': 6,
    'database/transaction-too-old': 3,
    'database/slow-commit': 4,
    'database/slow-read': 4,
    'database/stuck-commits': 3,
    'database/unavailable': 2,
  },
});
