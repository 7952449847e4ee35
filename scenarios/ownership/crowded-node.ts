/**
 * One node holds many actors and fails. Its actors are claimed and freed by the dozen, while clients call all of them at once and other nodes
 * take some of them over.
 */
import { Membership } from '../../src/kelpie/membership/membership.js';
import { crowdGoals, memberGoals } from '../shared/builders/coverage-goals.js';
import { numbered } from '../shared/workloads/draw-operations.js';
import type { NotebookOperation } from '../shared/workloads/notebook-client.js';
import { notebookScenario } from '../shared/builders/notebook-scenario.js';
import { type Scenario, serverIds } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';

const DEADLINE_MICROS = 10 * SECOND;
const crowded = notebookScenario({
  id: 'crowded-node',
  summary: 'A node with many actors fails, and the others take all of them over',
  sometimes: {
    ...crowdGoals,
    'failover brought to its end': memberGoals['failover brought to its end'],
  },
  offers: ['network', 'process', 'schedule', 'cluster', 'membership'],
  chaosMicros: [8 * SECOND, 12 * SECOND],
  knobs: {
    capacity: { min: 60, max: 1_000, normal: 1_000 },
    mailbox: { min: 100, max: 10_000, normal: 1_000 },
    leaseMicros: { min: 4 * SECOND, max: 6 * SECOND, normal: 5 * SECOND },
    // Renewals and heartbeats would otherwise be most of a run.
    leaseRenewMicros: { min: 800_000, max: 2 * SECOND, normal: 2 * SECOND },
    heartbeatMicros: { min: 300_000, max: 600_000, normal: 500_000 },
    heartbeatsMissedFailed: { min: 3, max: 5, normal: 3 },
    idleMicros: { min: 20 * SECOND, max: 60 * SECOND, normal: 60 * SECOND },
  },
  targetActor: 'notebook:b1',
  draw(random, chaosMicros) {
    const size = random.fork('sizes');
    const books = numbered('notebook:b', size.between(24, 44));
    const first: NotebookOperation = { op: 'c1-0', client: 1, atMicros: 0, deadlineMicros: DEADLINE_MICROS, kind: 'round', books };
    const rounds = Array.from({ length: size.between(1, 3) }, (_, i): NotebookOperation => {
      const own = random.fork(`round ${i}`);
      const called = books.filter(() => own.chance(1, 2));
      return { op: `c2-${i}`, client: 2, atMicros: own.int(chaosMicros), deadlineMicros: DEADLINE_MICROS, kind: 'round', books: called };
    });
    const operations = [first, ...rounds.toSorted((a, b) => a.atMicros - b.atMicros)];
    return { nodes: size.between(3, 4), clients: 2, books, operations };
  },
  // The first client brings all actors to one node.
  nodesKnownTo: (client, workload) => (client === 'c1' ? ['n1'] : serverIds(workload)),
  books: ({ books }) => books,
  // On a network with late messages, nearly every request of a larger crowd waits behind one. A claim then takes longer than these leases.
  readAtOnce: 12,
  program: (_, { workload }) => ({ services: [new Membership({ seeds: serverIds(workload) })] }),
});

export const crowdedNode: Scenario = { ...crowded, mainFaults: { 'cluster/lease-expiry-in-pause': 1 } };
