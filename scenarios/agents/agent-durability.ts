/**
 * Each agent is created, changed or deleted while commits and reads of the database fail, and is soon deactivated. Whatever was acknowledged
 * must be there when the agent is read from the database again.
 */
import { SECOND } from '../../src/core/time.js';
import type { Scenario } from '../../src/core/scenario.js';
import { AGENT_KNOBS, agentProgram } from '../shared/workloads/agent-program.js';
import { STEADY_NETWORK } from '../shared/builders/busy-scenario.js';
import { activationGoals, commitGoals, goalsOf } from '../shared/builders/coverage-goals.js';
import { kelpieScenario } from '../shared/builders/kelpie-scenario.js';
import { allInvariantsExcept } from '../shared/builders/kelpie-system.js';
import { AgentClient, type AgentOperation } from '../shared/workloads/agent-client.js';
import { drawOperations, evenMoments, numbered } from '../shared/workloads/draw-operations.js';

const CLIENTS = 4;
const PERMANENT = numbered('g', 2);
/** Each is created at most once, during the chaos phase. */
const NEW = numbered('v', 4);
/** They exist before the chaos phase, and each is deleted at most once. */
const OLD = numbered('w', 4);

const scenario = kelpieScenario({
  id: 'agent-durability',
  summary: 'Agents are created, changed and deleted while the database fails, and are then read from it again',
  invariants: allInvariantsExcept('conservation'),
  sometimes: { ...goalsOf(commitGoals, 'commit conflicted'), ...goalsOf(activationGoals, 'activation failed') },
  offers: ['process', 'schedule', 'database', 'cluster'],
  faultFactor: 0.5,
  chaosMicros: [10 * SECOND],
  knobs: {
    ...AGENT_KNOBS,
    idleMicros: { min: 20_000, max: 200_000, normal: 50_000 },
    // Much shorter than a lease, so that an activation outlasts a read that fails.
    storeMicros: { min: SECOND / 2, max: SECOND, normal: SECOND / 2 },
    leaseMicros: { min: 4 * SECOND, max: 6 * SECOND, normal: 5 * SECOND },
  },
  targetActor: 'agents:g1',
  program: agentProgram,
  openClient: ({ client, platform, history }) => new AgentClient(client, platform.clock, history),
  draw(random, chaosMicros) {
    const once = [
      ...NEW.map((agent) => ({ action: 'found', agent }) as const),
      ...OLD.map((agent) => ({ action: 'retire', agent }) as const),
    ];
    const turns = random.fork('turns').shuffle([...once, ...Array.from({ length: random.fork('sizes').between(24, 96) }, () => undefined)]);
    const operations = drawOperations(random, CLIENTS, evenMoments(turns.length, chaosMicros), (own, slot, index): AgentOperation => {
      const turn = turns[index] ?? { action: own.pick(['remember', 'look'] as const), agent: own.pick(PERMANENT) };
      return { ...slot, ...turn, kind: 'agent', text: '' };
    });
    return { nodes: 3, clients: CLIENTS, operations };
  },
  async setUp(user) {
    await Promise.all([...PERMANENT, ...OLD].map((agent) => user.createUntilDone(agent)));
  },
  async verify(user, { operations }) {
    await user.probe(PERMANENT[0]);
    await Promise.all([
      ...PERMANENT.map((agent) => user.lookUntilAnswered(agent)),
      ...(operations as readonly AgentOperation[]).map((operation) => user.confirm(operation)),
    ]);
  },
});

export const agentDurability: Scenario = {
  ...scenario,
  network: STEADY_NETWORK,
  mainFaults: { 'database/conflict': 3, 'database/commit-unknown-lost': 2, 'database/slow-read': 3, 'database/transaction-too-old': 5 },
};
