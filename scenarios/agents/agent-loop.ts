/**
 * Agents work on messages: they ask their model, use tools, write to their memory, pause, and ask again. Models and tools are slow, refuse,
 * answer nonsense or do not answer, and nodes die between two steps. Every accepted message must come to an end. A tool call that is not
 * repeatable must not run twice, and no message may exceed its iterations.
 */
import type { AgentOperation } from '../shared/workloads/agent-client.js';
import { agentScenario } from '../shared/builders/agent-scenario.js';
import { agentGoals, agentLifecycleGoals, goalsOf, loopGoals } from '../shared/builders/coverage-goals.js';
import type { Scenario } from '../../src/core/scenario.js';
import { drawBurstMoments, drawOperations, pickHot } from '../shared/workloads/draw-operations.js';
import { SECOND } from '../../src/core/time.js';

const AGENTS = ['g1', 'g2', 'g3'] as const;
const DEADLINES_MICROS = [5 * SECOND, 20 * SECOND];
/** The simulated model calls the tools that a message names, one for each line. */
const SCRIPTS: readonly string[] = [
  'hello',
  'use count {"name":"c"}',
  'use count {"name":"c"}\nuse count {"name":"d"}',
  'use echo {"a":1}\nuse add {"a":1,"b":2}\nuse add {"a":"one"}',
  'use http_put {"key":"k","value":1}\nuse http_get {"key":"k"}',
  'use working_set {"key":"w","value":1,"ttlMicros":1000000}\nuse working_count {"key":"n","by":1}',
  'use archival_insert {"text":"a passage"}\nuse archival_search {"query":"passage"}',
  'use pause_heartbeats {"seconds":1}',
  // More iterations than a message may take.
  'use echo {}\nuse echo {}\nuse echo {}\nuse echo {}\nuse echo {}\nuse echo {}',
  'use nothing {}',
];

const looping = agentScenario({
  id: 'agent-loop',
  summary: 'Agents work on messages while models and tools fail and nodes die between two steps',
  sometimes: {
    ...goalsOf(agentLifecycleGoals, 'journal found damaged, and gone on without'),
    'step of a message handed out again': loopGoals['step of a message handed out again'],
    'message failed': loopGoals['message failed'],
    'message ended at its last iteration': loopGoals['message ended at its last iteration'],
    'peer asked again': loopGoals['peer asked again'],
    'peer that did not answer': loopGoals['peer that did not answer'],
    'tool called': loopGoals['tool called'],
    'agent paused': loopGoals['agent paused'],
    'idempotency key of a message under way': agentGoals['idempotency key of a message under way'],
  },
  offers: ['network', 'disk', 'process', 'clock', 'schedule', 'database', 'service', 'cluster'],
  chaosMicros: [8 * SECOND, 15 * SECOND],
  knobs: {
    idleMicros: { min: 100_000, max: 5 * SECOND, normal: SECOND },
    'agents.journalKeptMicros': { min: 0, max: 60 * SECOND, normal: 10 * SECOND },
    'agents.journalSegmentBytes': { min: 1_000, max: 1_500, normal: 1_000 },
    'agents.journalBytesMax': { min: 1_500, max: 20_000, normal: 2_500 },
    'agents.conversationBytesMax': { min: 1_000, max: 4_000, normal: 1_000 },
  },
  permanent: AGENTS,
  draw(random, chaosMicros) {
    const moments = drawBurstMoments(random.fork('moments'), random.fork('sizes').between(5, 12), chaosMicros);
    const operations = drawOperations(random, 3, moments, (own, slot): AgentOperation => {
      const action = own.pick(['message', 'message', 'message', 'message', 'remember', 'look'] as const);
      const deadlineMicros = action === 'message' ? own.pick(DEADLINES_MICROS) : slot.deadlineMicros;
      return { ...slot, kind: 'agent', action, agent: pickHot(own, AGENTS), text: own.pick(SCRIPTS), deadlineMicros };
    });
    return { nodes: 3, clients: 3, operations };
  },
});

/** Without aimed faults, which seldom let a message get past its model to a tool. */
export const agentLoop: Scenario = { ...looping, mainFaults: { 'service/tool-fail': 5 } };
