/** The work and the faults of `kelpie-cluster`, with the short leases and timeouts that the manual recommends for a fast failover. */
import { CLUSTER } from '../shared/builders/cluster-scenario.js';
import { goalsOf, leaseGoals, memberGoals, reminderGoals } from '../shared/builders/coverage-goals.js';
import { FAST_FAILOVER_KNOBS } from '../shared/builders/fast-failover.js';
import type { Scenario } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';

export const fastFailoverCluster: Scenario = {
  ...CLUSTER,
  id: 'fast-failover-cluster',
  summary: 'A whole cluster runs with the settings that are recommended for a failover within ten seconds',
  knobs: { ...CLUSTER.knobs, ...FAST_FAILOVER_KNOBS },
  // Longer than a lease.
  chaosMicros: [8 * SECOND, 8 * SECOND, 16 * SECOND],
  sometimes: {
    ...goalsOf(reminderGoals, 'reminder delivered that was no longer due'),
    'node deposed while it ran': memberGoals['node deposed while it ran'],
    'actor of a failed member freed': memberGoals['actor of a failed member freed'],
    'lease given up in time by its holder': leaseGoals['lease given up in time by its holder'],
  },
};
