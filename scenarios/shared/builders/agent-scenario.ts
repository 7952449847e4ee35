/**
 * Makes a scenario with agents. Some agents are created before the chaos phase and read after healing. The options say what users ask of
 * them and of other agents, and which coverage goals that should reach.
 */
import type { Workload } from '../../../src/core/run.js';
import { AgentClient, type AgentOperation } from '../workloads/agent-client.js';
import { AGENT_KNOBS, agentProgram } from '../workloads/agent-program.js';
import { type KelpieScenarioOptions, kelpieScenario } from './kelpie-scenario.js';
import { allInvariantsExcept } from './kelpie-system.js';
import type { Scenario } from '../../../src/core/scenario.js';

type Design<Sizes extends Workload> = KelpieScenarioOptions<Sizes, AgentOperation, AgentClient>;

export interface AgentScenarioOptions<Sizes extends Workload>
  extends Omit<Design<Sizes>, 'invariants' | 'program' | 'openClient' | 'setUp' | 'verify' | 'targetActor'> {
  /** Agents that exist during the whole run. Faults that target the role `lease-holder` hit the holder of the first one. */
  readonly permanent: readonly [string, ...string[]];
}

export function agentScenario<Sizes extends Workload>({ permanent, ...rest }: AgentScenarioOptions<Sizes>): Scenario {
  return kelpieScenario<Sizes, AgentOperation, AgentClient>({
    ...rest,
    knobs: { ...AGENT_KNOBS, ...rest.knobs },
    // Agents have no money to conserve.
    invariants: allInvariantsExcept('conservation'),
    targetActor: `agents:${permanent[0]}`,
    program: agentProgram,
    openClient: ({ client, platform, history }) => new AgentClient(client, platform.clock, history),
    async setUp(user) {
      for (const agent of permanent) await user.createUntilDone(agent);
    },
    async verify(user) {
      await user.probe(permanent[0]);
      await user.probeMessage();
      for (const agent of permanent) await user.lookUntilAnswered(agent);
    },
  });
}
