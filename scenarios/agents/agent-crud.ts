/**
 * Several users create, update, read, list and delete agents, again and again under the same names. An acknowledged change must be visible
 * at once and after every crash. A deleted agent must stay deleted, even if its last activation ends late.
 */
import type { AgentOperation } from '../shared/workloads/agent-client.js';
import { agentScenario } from '../shared/builders/agent-scenario.js';
import { activationGoals, agentGoals, agentLifecycleGoals, goalsOf } from '../shared/builders/coverage-goals.js';
import { type Scenario, serverIds, type Servers } from '../../src/core/scenario.js';
import { drawBurstMoments, drawOperations, pickHot } from '../shared/workloads/draw-operations.js';

const PERMANENT = ['g1', 'g2'] as const;
const TEMPORARY = ['v1', 'v2'];

export const agentCrud: Scenario = agentScenario({
  id: 'agent-crud',
  summary: 'Agents are created, updated, listed and deleted again and again under the same names',
  sometimes: {
    ...goalsOf(agentLifecycleGoals, 'agent deleted'),
    'agent made again after it was deleted': agentGoals['agent made again after it was deleted'],
    'agent looked for in vain': agentGoals['agent looked for in vain'],
    'idempotency key found': agentGoals['idempotency key found'],
    'actor deactivated for idleness': activationGoals['actor deactivated for idleness'],
  },
  offers: ['network', 'process', 'clock', 'schedule', 'database', 'cluster'],
  knobs: { idleMicros: { min: 20_000, max: 3_000_000, normal: 150_000 } },
  permanent: PERMANENT,
  draw(random, chaosMicros) {
    const moments = drawBurstMoments(random.fork('moments'), random.fork('sizes').between(12, 30), chaosMicros);
    const operations = drawOperations(random, 3, moments, (own, slot): AgentOperation => {
      const permanent = own.chance(1, 3);
      const action = permanent
        ? own.pick(['remember', 'remember', 'look', 'list'] as const)
        : own.pick(['create', 'create', 'create', 'delete', 'delete', 'touch', 'visit'] as const);
      return { ...slot, kind: 'agent', action, agent: pickHot(own, permanent ? PERMANENT : TEMPORARY), text: '' };
    });
    return { nodes: 3, clients: 3, operations };
  },
  async betweenRounds({ random }, { servers, workload }) {
    const hosts = serverIds(workload).map((node) => (servers as Servers).get(node)); // the simulator starts the nodes of this scenario
    const choices = random.fork('restart');
    await Promise.all(hosts.map(async (host) => (choices.chance(1, 2) ? host.stop() : host.crash())));
    for (const host of hosts) host.restart();
  },
});
