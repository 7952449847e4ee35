/** What the scenarios of Kelpie should try together. `storm` names what they have not. */
import { agentOptions } from '../../../src/kelpie/agents/agent-options.js';
import { DEFAULT_CONFIG } from '../../../src/kelpie/settings/config.js';
import { ACTOR_API } from '../workloads/actor-api.js';
import type { Means } from '../../../src/core/scenario.js';

export const KELPIE_MEANS: Means = {
  settings: [...Object.keys(DEFAULT_CONFIG), ...Object.keys(agentOptions()).map((name) => `agents.${name}`)],
  subsystems: {
    claims: ['claim.commit', 'claim.release'],
    leases: ['lease.renew'],
    routing: ['forward'],
    'calls between actors': ['call.start'],
    commits: ['commit.start'],
    shutdown: ['node.stop'],
    membership: ['member.state', 'heartbeat.suspect'],
    failover: ['failover.page'],
    migration: ['migrate.prepare'],
    reminders: ['reminder.fire'],
    agents: ['message.step'],
    log: ['wal.append', 'wal.replay'],
    'clean-up of the log': ['wal.cleanup'],
    checkpoints: ['checkpoint.save', 'checkpoint.restore'],
    sandboxes: ['sandbox'],
  },
  api: ACTOR_API,
};
