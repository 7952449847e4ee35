/**
 * Users send a request several times under one idempotency key, repeat it much later, or reuse the key for another request. A repeated
 * request must be executed once and get the same answer every time. Another request under the same key must be refused. Both must hold on
 * every node and after every crash.
 */
import { AgentClient, type AgentOperation, type Repetition } from '../shared/workloads/agent-client.js';
import { agentProgram } from '../shared/workloads/agent-program.js';
import { kelpieScenario, type WorkloadClient } from '../shared/builders/kelpie-scenario.js';
import { allInvariantsExcept, type ClientContext } from '../shared/builders/kelpie-system.js';
import { agentGoals } from '../shared/builders/coverage-goals.js';
import type { Scenario } from '../../src/core/scenario.js';
import { type BaseOperation, drawBurstMoments, drawOperations, pickHot } from '../shared/workloads/draw-operations.js';

const AGENTS = ['g1', 'g2'];

type KeyedOperation =
  | AgentOperation
  | (BaseOperation & { readonly kind: 'repeat'; readonly agent: string; readonly times: number })
  /** Uses the idempotency key of the operation `of`. */
  | (BaseOperation & { readonly kind: 'borrow'; readonly agent: string; readonly of: string });

class RepeatingClient implements WorkloadClient<KeyedOperation> {
  readonly agents: AgentClient;

  constructor({ client, platform, history }: ClientContext) {
    this.agents = new AgentClient(client, platform.clock, history);
  }

  perform(operation: KeyedOperation): Promise<void> {
    if (operation.kind === 'agent') return this.agents.perform(operation);
    const { op, agent, deadlineMicros } = operation;
    const repetition: Repetition = operation.kind === 'repeat' ? { times: operation.times } : { times: 1, key: operation.of };
    return this.agents.rememberRepeatedly(op, agent, deadlineMicros, repetition).then(() => undefined);
  }
}

export const agentIdempotency: Scenario = kelpieScenario({
  id: 'agent-idempotency',
  summary: 'Requests are repeated under one idempotency key, and keys are reused for other requests',
  invariants: allInvariantsExcept('conservation'),
  sometimes: {
    'idempotency key found': agentGoals['idempotency key found'],
    'idempotency key found after its node had died': agentGoals['idempotency key found after its node had died'],
    'idempotency key used for another request': agentGoals['idempotency key used for another request'],
  },
  offers: ['process', 'network', 'schedule', 'database', 'cluster'],
  faultFactor: 2,
  knobs: { idleMicros: { min: 20_000, max: 3_000_000, normal: 300_000 } },
  targetActor: 'agents:g1',
  program: agentProgram,
  openClient: (context) => new RepeatingClient(context),
  draw(random, chaosMicros) {
    const moments = drawBurstMoments(random.fork('moments'), random.fork('sizes').between(10, 24), chaosMicros);
    const keysOf = new Map<string, string[]>();
    const operations = drawOperations(random, 3, moments, (own, slot): KeyedOperation => {
      const agent = pickHot(own, AGENTS);
      const keys = keysOf.get(agent) ?? [];
      keysOf.set(agent, [...keys, slot.op]);
      if (own.chance(1, 6)) return { ...slot, kind: 'agent', action: 'look', agent, text: '' };
      if (keys.length > 0 && own.chance(1, 3)) return { ...slot, kind: 'borrow', agent, of: own.pick(keys) };
      return { ...slot, kind: 'repeat', agent, times: own.between(1, 4) };
    });
    return { nodes: 3, clients: 3, operations };
  },
  async setUp({ agents }) {
    for (const agent of AGENTS) await agents.createUntilDone(agent);
  },
  async verify({ agents }) {
    await agents.probe(AGENTS[0]);
    await agents.probeMessage();
    for (const agent of AGENTS) await agents.lookUntilAnswered(agent);
  },
});
