/**
 * Calls arrive at nodes that do not host the actor. Each client knows only two nodes, notebooks call each other in chains, and some chains
 * return to a notebook that is still waiting. Routes become stale when actors move and nodes die. However often a call is forwarded,
 * delayed or repeated, it must take effect once and get an answer.
 */
import { Migrations } from '../../src/kelpie/migration/migrations.js';
import { callGoals } from '../shared/builders/coverage-goals.js';
import type { NotebookOperation } from '../shared/workloads/notebook-client.js';
import { notebookScenario } from '../shared/builders/notebook-scenario.js';
import { serverIds, type Scenario } from '../../src/core/scenario.js';
import { drawBurstMoments, drawOperations, drawChainOrder, pickHot, numbered } from '../shared/workloads/draw-operations.js';

const IDS = numbered('b', 4);
const BOOKS = IDS.map((id) => `notebook:${id}`);
const KINDS = ['write', 'write', 'repeat', 'relay', 'relay', 'cycle', 'read', 'migrate'] as const;

const scenario = notebookScenario({
  id: 'forwarding',
  summary: 'Calls are forwarded to the node that hosts the actor, over stale routes, in chains and repeatedly',
  sometimes: callGoals,
  knobs: {
    callDepth: { min: 1, max: 5, normal: 5 },
    hops: { min: 1, max: 3, normal: 2 },
    forwardMicros: { min: 500_000, max: 4_000_000, normal: 2_000_000 },
  },
  targetActor: 'notebook:b1',
  books: BOOKS,
  program: () => ({ services: [new Migrations()] }),
  nodesKnownTo(client, workload) {
    const nodes = serverIds(workload);
    const own = nodes.indexOf(client.replace('c', 'n'));
    // The clients that set up and verify have other names and ask all nodes.
    return own < 0 ? nodes : nodes.filter((_, i) => i === own || i === (own + 1) % nodes.length);
  },
  draw(random, chaosMicros) {
    const size = random.fork('sizes');
    const clients = size.between(2, 3);
    const nodes = size.between(3, 5);
    const moments = drawBurstMoments(random.fork('moments'), size.between(8, 20), chaosMicros);
    const chains = drawChainOrder(random.fork('ways'));
    const operations = drawOperations(random, clients, moments, (own, drawn): NotebookOperation => {
      const book = pickHot(own, BOOKS);
      const kind = own.pick(KINDS);
      const slot = chains.withDeadline(drawn);
      switch (kind) {
        case 'write':
          return { ...slot, kind, book, reads: own.int(3) };
        case 'repeat':
          return { ...slot, kind, book, times: own.between(2, 3) };
        case 'relay':
          return { ...slot, kind, path: chains.order(own.shuffle(IDS).slice(0, own.between(2, 4))) };
        case 'cycle': {
          const path = chains.order(own.shuffle(IDS).slice(0, own.between(2, 3)));
          return { ...slot, kind: 'relay', path: [...path, ...path.slice(0, 1)] };
        }
        case 'read':
          return { ...slot, kind, book };
        case 'migrate':
          return { ...slot, kind, book, to: own.pick(numbered('n', nodes)) };
      }
    });
    return { nodes, clients, operations };
  },
});

export const forwarding: Scenario = { ...scenario, mainFaults: { 'resource/out-of-memory': 4 } };
