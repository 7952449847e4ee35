/**
 * The cluster splits into parts that cannot reach each other, each with clients that continue to work. The database is reachable from one
 * part or from all. Each part may take the others for dead. Only one part may have a primary, and only one may serve an actor.
 */
import { Membership } from '../../src/kelpie/membership/membership.js';
import { deliveryGoals, leaseGoals, memberGoals } from '../shared/builders/coverage-goals.js';
import { drawSteadyUse, notebookScenario } from '../shared/builders/notebook-scenario.js';
import { serverIds, type Scenario } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';

const BOOKS = ['notebook:b1', 'notebook:b2'];

const splitting = notebookScenario({
  id: 'split-brain',
  summary: 'The cluster splits into parts that cannot reach each other, each with active clients',
  sometimes: {
    ...deliveryGoals,
    'primary without a majority stepped down': memberGoals['primary without a majority stepped down'],
    'quorum lost and regained': memberGoals['quorum lost and regained'],
    'primary elected again': memberGoals['primary elected again'],
    'node deposed while it ran': memberGoals['node deposed while it ran'],
    'lease found lost by its holder': leaseGoals['lease found lost by its holder'],
    'lease given up in time by its holder': leaseGoals['lease given up in time by its holder'],
  },
  // Without `process`: no node dies, and nodes are only unreachable.
  offers: ['network', 'schedule', 'cluster', 'membership'],
  faultFactor: 2,
  chaosMicros: [8 * SECOND, 12 * SECOND, 20 * SECOND],
  knobs: {
    leaseMicros: { min: 3 * SECOND, max: 5 * SECOND, normal: 4 * SECOND },
    heartbeatMicros: { min: 300_000, max: 500_000, normal: 400_000 },
    heartbeatsMissedFailed: { min: 3, max: 4, normal: 3 },
  },
  targetActor: 'notebook:b1',
  books: BOOKS,
  writtenInSetUp: true,
  program: (_, { workload }) => ({ services: [new Membership({ seeds: serverIds(workload) })] }),
  draw: (random, chaosMicros) => drawSteadyUse(random, chaosMicros, { clients: 4, books: BOOKS, readsBelow: 3 }),
});

export const splitBrain: Scenario = { ...splitting, mainFaults: { 'cluster/quorum-loss': 1, 'network/misdeliver': 1 } };
