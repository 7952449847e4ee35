/** The nodes of a busy cluster are stopped, killed and paused in the middle of calls, commits and migrations. */
import type { Scenario } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import { Membership } from '../../src/kelpie/membership/membership.js';
import { Migrations } from '../../src/kelpie/migration/migrations.js';
import { BUSY_NODES, busyScenario } from '../shared/builders/busy-scenario.js';
import { goalsOf, leaseGoals, memberGoals, registryGoals, seen, stopGoals } from '../shared/builders/coverage-goals.js';

export const failingNodes: Scenario = busyScenario({
  id: 'failing-nodes',
  summary: 'The nodes of a busy cluster are stopped, killed and paused, many times in each run',
  sometimes: {
    ...goalsOf(stopGoals, 'calls abandoned at the bound of a shutdown', 'node stopped with calls under way'),
    ...goalsOf(leaseGoals, 'lease found lost by its holder'),
    ...goalsOf(memberGoals, 'late heartbeat of a life that was failed'),
    ...goalsOf(registryGoals, 'two nodes claimed one actor at once'),
    'calls abandoned by a stopping node': seen('node.leave', ({ abandoned }) => abandoned > 0),
  },
  chaosMicros: [30 * SECOND],
  knobs: { drainMicros: { min: 0, max: 2 * SECOND, normal: 100_000 } },
  program: () => ({ services: [new Membership({ seeds: BUSY_NODES }), new Migrations()] }),
  mainFaults: { 'crash/graceful-stop': 10, 'crash/kill': 4, 'crash/kill-in-transaction': 2, 'cluster/lease-expiry-in-pause': 1 },
});
