/** What the nodes of agent scenarios run. */
import { AgentNode } from '../../../src/kelpie/agents/agent-node.js';
import type { Platform } from '../../../src/core/ports.js';
import type { KelpieKnobs, KelpieProgram } from '../builders/kelpie-system.js';
import type { Stage } from '../../../src/core/scenario.js';
import { SECOND } from '../../../src/core/time.js';

const PREFIX = 'agents.';

/** Time-outs that are short enough to expire within a run. `takeOverMicros` is never below `peerMicros` times `peerTries`. */
export const AGENT_KNOBS = {
  'agents.sweepMicros': { min: SECOND, max: 3 * SECOND, normal: 2 * SECOND },
  'agents.sweepPage': { min: 2, max: 20, normal: 4 },
  'agents.takeOverMicros': { min: 8 * SECOND, max: 12 * SECOND, normal: 8 * SECOND },
  'agents.modelMicros': { min: 1_800_000, max: 6 * SECOND, normal: 2 * SECOND },
  'agents.peerMicros': { min: 1_800_000, max: 2 * SECOND, normal: 2 * SECOND },
  'agents.peerTries': { min: 3, max: 4, normal: 4 },
  'agents.askMicros': { min: 15 * SECOND, max: 20 * SECOND, normal: 20 * SECOND },
  'agents.drainMicros': { min: 0, max: 10 * SECOND, normal: 10 * SECOND },
  'agents.journalKeptMicros': { min: 0, max: 60 * SECOND, normal: 2 * SECOND },
  'agents.journalSegmentBytes': { min: 1_000, max: 100_000, normal: 1_000 },
  'agents.journalBytesMax': { min: 100_000, max: 64_000_000, normal: 64_000_000 },
} satisfies KelpieKnobs;

const NORMAL = Object.entries(AGENT_KNOBS).map(([name, { normal }]) => [name, normal] as const);

export function agentSettingsOf(knobs: Readonly<Record<string, number>>): Record<string, number> {
  // Stored cases may lack these knobs.
  const own = [...NORMAL, ...Object.entries(knobs)].filter(([name]) => name.startsWith(PREFIX));
  return Object.fromEntries(own.map(([name, value]) => [name.slice(PREFIX.length), value]));
}

export function agentProgram(platform: Platform, { knobs }: Stage): Required<Pick<KelpieProgram, 'actors' | 'services'>> {
  const agents = new AgentNode(platform, agentSettingsOf(knobs));
  return { actors: agents.actors, services: [agents] };
}
