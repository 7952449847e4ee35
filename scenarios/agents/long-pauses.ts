/**
 * Some agents pause for longer than the journal keeps a finished step, while others fill file after file. The entries of the pauses stay
 * pending, and must not keep their files from being removed.
 */
import type { Scenario } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import { agentScenario } from '../shared/builders/agent-scenario.js';
import { goalsOf, walGoals } from '../shared/builders/coverage-goals.js';
import type { AgentOperation } from '../shared/workloads/agent-client.js';
import { drawOperations, evenMoments } from '../shared/workloads/draw-operations.js';

const PAUSING = ['g1', 'g2'] as const;
const WORKING = ['g3', 'g4'] as const;
/** Each tool takes two steps. */
const WORK = 'use echo {}\nuse echo {}\nuse echo {}';
const PAUSE = 'use pause_heartbeats {"seconds":7}';

const scenario = agentScenario({
  id: 'long-pauses',
  summary: 'Agents pause for longer than the journal keeps a step, while others go on filling it',
  sometimes: goalsOf(walGoals, 'pending operation carried to a newer segment'),
  offers: ['clock', 'schedule'],
  chaosMicros: [8 * SECOND],
  knobs: {
    'agents.journalKeptMicros': { min: 0, max: SECOND, normal: SECOND / 2 },
    'agents.journalSegmentBytes': { min: 1_000, max: 1_500, normal: 1_000 },
    'agents.sweepMicros': { min: SECOND / 4, max: SECOND, normal: SECOND / 2 },
  },
  permanent: [...PAUSING, ...WORKING],
  draw(random, chaosMicros) {
    const message = { kind: 'agent', action: 'message' } as const;
    const pauses = PAUSING.map(
      (agent, at): AgentOperation => ({
        ...message,
        op: `c${at + 3}-pause`,
        client: at + 3,
        atMicros: 0,
        deadlineMicros: 20 * SECOND,
        agent,
        text: PAUSE,
      }),
    );
    const work = drawOperations(
      random,
      2,
      evenMoments(6, Math.ceil(chaosMicros / 4)),
      (own, slot): AgentOperation => ({ ...slot, ...message, agent: own.pick(WORKING), text: WORK, deadlineMicros: 20 * SECOND }),
    );
    return { nodes: random.fork('nodes').between(1, 2), clients: 4, operations: [...pauses, ...work] };
  },
});

export const longPauses: Scenario = {
  ...scenario,
  // On a slow network, the pauses end before the others have filled a file.
  network: { latencyMicrosMin: 100, latencyMicrosMax: 1_000, jitterMicros: 0, tailOneIn: 0, bytesPerSecond: 0 },
};
