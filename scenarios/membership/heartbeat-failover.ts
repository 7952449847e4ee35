/**
 * Members that miss too many heartbeats are suspected and then failed, and their actors are placed elsewhere before their leases expire.
 * The hard case is a member that only seemed dead, because it was paused or its heartbeats were lost. It returns and believes that it still
 * holds its actors, and its late heartbeats must not revive it.
 */
import { Membership } from '../../src/kelpie/membership/membership.js';
import { leaseGoals, memberGoals } from '../shared/builders/coverage-goals.js';
import { drawSteadyUse, notebookScenario } from '../shared/builders/notebook-scenario.js';
import { serverIds, type Scenario } from '../../src/core/scenario.js';
import { numbered } from '../shared/workloads/draw-operations.js';
import { SECOND } from '../../src/core/time.js';

const BOOKS = numbered('notebook:b', 4);

export const heartbeatFailover: Scenario = notebookScenario({
  id: 'heartbeat-failover',
  summary: 'Nodes that miss heartbeats lose their actors to others, even if they only seemed dead',
  sometimes: {
    'member suspected': memberGoals['member suspected'],
    'suspected member trusted again': memberGoals['suspected member trusted again'],
    'late heartbeat of a life that was failed': memberGoals['late heartbeat of a life that was failed'],
    'member failed': memberGoals['member failed'],
    'node deposed while it ran': memberGoals['node deposed while it ran'],
    'actor of a failed member freed': memberGoals['actor of a failed member freed'],
    'failover brought to its end': memberGoals['failover brought to its end'],
    'lease found lost by its holder': leaseGoals['lease found lost by its holder'],
  },
  offers: ['network', 'process', 'schedule', 'cluster', 'membership'],
  faultFactor: 2,
  chaosMicros: [6 * SECOND, 10 * SECOND, 15 * SECOND],
  // A member is failed long before its leases expire.
  knobs: {
    leaseMicros: { min: 5 * SECOND, max: 8 * SECOND, normal: 6 * SECOND },
    heartbeatMicros: { min: 200_000, max: 400_000, normal: 250_000 },
    heartbeatsMissedFailed: { min: 3, max: 5, normal: 3 },
    idleMicros: { min: 5 * SECOND, max: 20 * SECOND, normal: 20 * SECOND },
  },
  targetActor: 'notebook:b1',
  books: BOOKS,
  writtenInSetUp: true,
  program: (_, { workload }) => ({ services: [new Membership({ seeds: serverIds(workload) })] }),
  draw: (random, chaosMicros) => drawSteadyUse(random, chaosMicros, { clients: 3, books: BOOKS, readsBelow: 4 }),
});
