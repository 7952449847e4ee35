/**
 * Agents ask each other in chains. Some chains return to an agent that is still waiting, some are deeper than allowed, and some end at an
 * agent that does not exist. Agents in the chain are busy, get deleted, or run on a node that dies. Every waiting agent must get an answer
 * or an error in the end, and no cycle of agents may wait for itself.
 */
import type { Random } from '../../src/core/ports.js';
import type { AgentOperation } from '../shared/workloads/agent-client.js';
import { agentScenario } from '../shared/builders/agent-scenario.js';
import { loopGoals, seen } from '../shared/builders/coverage-goals.js';
import type { Scenario } from '../../src/core/scenario.js';
import { drawBurstMoments, drawOperations, pickHot } from '../shared/workloads/draw-operations.js';
import { SECOND } from '../../src/core/time.js';

const AGENTS = ['g1', 'g2', 'g3'] as const;
const DEADLINES_MICROS = [5 * SECOND, 30 * SECOND];
/** One more than Kelpie allows in a chain. */
const DEPTH_MAX = 6;

/** A message whose receiver asks the first of these agents, which asks the second one, and so on. */
const asking = ([agent, ...others]: readonly string[]): string =>
  agent === undefined ? 'use count {"name":"c"}' : `use ask_agent ${JSON.stringify({ agent, text: asking(others) })}`;

function drawChain(random: Random): readonly string[] {
  switch (random.int(6)) {
    case 0:
      return ['nobody'];
    // Among three agents such a chain usually returns to one that is waiting.
    case 1:
      return Array.from({ length: random.between(3, DEPTH_MAX) }, () => random.pick(AGENTS));
    default:
      return random.shuffle(AGENTS).slice(0, random.between(0, 2));
  }
}

const scenario = agentScenario({
  id: 'agent-calls',
  summary: 'Agents call each other in chains and cycles, while some are busy, missing or on a dead node',
  sometimes: {
    'agent asked another one': loopGoals['agent asked another one'],
    'step of a message handed out again': loopGoals['step of a message handed out again'],
    'chain of agents refused': seen('invoke.end', ({ outcome }) => outcome === 'reentrant'),
    'agent asked that was not there': seen('invoke.end', ({ outcome }) => outcome === 'not-found'),
    'peer asked again': loopGoals['peer asked again'],
  },
  offers: ['network', 'disk', 'process', 'clock', 'schedule', 'database', 'service', 'cluster'],
  chaosMicros: [8 * SECOND, 15 * SECOND],
  knobs: {
    idleMicros: { min: 100_000, max: 5 * SECOND, normal: SECOND },
    'agents.askMicros': { min: SECOND, max: 20 * SECOND, normal: 3 * SECOND },
  },
  permanent: AGENTS,
  draw(random, chaosMicros) {
    const moments = drawBurstMoments(random.fork('moments'), random.fork('sizes').between(4, 8), chaosMicros);
    const operations = drawOperations(random, 3, moments, (own, slot): AgentOperation => {
      const common = { ...slot, kind: 'agent', agent: pickHot(own, AGENTS) } as const;
      if (own.chance(1, 5)) return { ...common, action: own.pick(['remember', 'look'] as const), text: '' };
      return { ...common, action: 'message', text: asking(drawChain(own)), deadlineMicros: own.pick(DEADLINES_MICROS) };
    });
    return { nodes: 3, clients: 3, operations };
  },
});

// A step that waits for another agent is long, so a stop usually has one to hand over.
export const agentCalls: Scenario = { ...scenario, aimsAt: ['service'], mainFaults: { 'crash/graceful-stop': 2 } };
