/** Only heartbeats are lost, so the cluster fails members that go on serving their actors. Those may be freed only when their leases have ended. */
import { type Scenario, serverIds } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import { Membership } from '../../src/kelpie/membership/membership.js';
import { goalsOf, memberGoals } from '../shared/builders/coverage-goals.js';
import { takeoverScenario } from '../shared/builders/takeover-scenario.js';

export const falseSuspicions: Scenario = takeoverScenario({
  id: 'false-suspicions',
  summary: 'Busy members are failed because their heartbeats are lost, long before their leases end',
  sometimes: goalsOf(memberGoals, 'node deposed while it ran'),
  offers: ['network', 'schedule', 'cluster', 'membership'],
  books: ['notebook:b1', 'notebook:b2', 'notebook:b3', 'notebook:b4'],
  knobs: {
    // A renewal would tell a member that it has been failed.
    leaseRenewMicros: { min: 2 * SECOND, max: 3 * SECOND, normal: 3 * SECOND },
    leaseMicros: { min: 6 * SECOND, max: 8 * SECOND, normal: 6 * SECOND },
    heartbeatMicros: { min: 200_000, max: 300_000, normal: 200_000 },
    heartbeatsMissedFailed: { min: 3, max: 4, normal: 3 },
  },
  program: (_, { workload }) => ({ services: [new Membership({ seeds: serverIds(workload) })] }),
  mainFaults: { 'cluster/false-suspicion': 3 },
});
