/**
 * Nodes join, leave and return without a break, gracefully or by dying, some of them while they are still joining or leaving. At every
 * moment the members must agree on who is a member, a primary must have a majority, and actors must leave the nodes that go.
 */
import { Membership } from '../../src/kelpie/membership/membership.js';
import { memberGoals } from '../shared/builders/coverage-goals.js';
import { drawNoteOrRead, type NotebookOperation } from '../shared/workloads/notebook-client.js';
import { notebookScenario } from '../shared/builders/notebook-scenario.js';
import { serverIds, type Scenario } from '../../src/core/scenario.js';
import { drawBurstMoments, drawOperations, pickHot, numbered } from '../shared/workloads/draw-operations.js';
import { SECOND } from '../../src/core/time.js';

const BOOKS = numbered('notebook:b', 4);

export const membershipChurn: Scenario = notebookScenario({
  id: 'membership-churn',
  summary: 'Nodes join, leave and return without a break',
  sometimes: {
    'node let in by a member': memberGoals['node let in by a member'],
    'member left in order': memberGoals['member left in order'],
    'membership resumed by a later life': memberGoals['membership resumed by a later life'],
    'member failed': memberGoals['member failed'],
    'primary elected again': memberGoals['primary elected again'],
  },
  offers: ['network', 'process', 'schedule', 'cluster', 'membership'],
  faultFactor: 2,
  chaosMicros: [6 * SECOND, 10 * SECOND, 15 * SECOND],
  knobs: { joinTries: { min: 12, max: 120, normal: 120 }, leaseMicros: { min: 4 * SECOND, max: 6 * SECOND, normal: 4 * SECOND } },
  targetActor: 'notebook:b1',
  books: BOOKS,
  program: (_, { workload }) => ({ services: [new Membership({ seeds: serverIds(workload) })] }),
  draw(random, chaosMicros) {
    const size = random.fork('sizes');
    const nodes = size.between(3, 6);
    const moments = drawBurstMoments(random.fork('moments'), size.between(8, 20), chaosMicros);
    const operations = drawOperations(random, 2, moments, (own, slot): NotebookOperation => {
      const book = pickHot(own, BOOKS);
      return drawNoteOrRead(own, slot, book, 2);
    });
    return { nodes, clients: 2, operations };
  },
});
