/** The settings of a node that the runtime checks itself. An error names the file and the field, as for all others. */
import { type AgentOptions, agentOptions } from '../agents/agent-options.js';
import { kelpieConfig, type KelpieConfig } from '../settings/config.js';
import { KelpieError } from '../values/errors.js';
import { type SandboxOptions, sandboxOptions } from '../sandboxes/sandbox-options.js';
import { ConfigError, type NodeConfig } from '../../real/node-config.js';

export interface RuntimeSettings {
  readonly kelpie: KelpieConfig;
  readonly agents: AgentOptions;
  readonly sandboxPool: SandboxOptions;
}

/** Throws ConfigError; `source` is the name of the configuration in its message. */
export const runtimeSettings = (
  source: string,
  { kelpie, agents, sandboxPool }: Pick<NodeConfig, 'kelpie' | 'agents' | 'sandboxPool'>,
): RuntimeSettings => ({
  kelpie: inField(source, 'kelpie', () => kelpieConfig(kelpie)),
  agents: inField(source, 'agents', () => agentOptions(agents)),
  sandboxPool: inField(source, 'sandboxPool', () => sandboxOptions(sandboxPool)),
});

/** Reports a `KelpieError` of the check as a ConfigError of this field. */
export function inField<T>(source: string, field: string, check: () => T): T {
  try {
    return check();
  } catch (error) {
    if (!(error instanceof KelpieError)) throw error;
    throw new ConfigError(source, [{ field, problem: error.message }]);
  }
}
