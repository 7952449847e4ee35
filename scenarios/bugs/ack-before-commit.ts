/** Acknowledges commits of agents while they are in flight. Shared by three known bugs, one for each operation. */
import { agentKeys, AGENTS } from '../../src/kelpie/agents/agent-state.js';
import type { CommitPlan, CommitWrites } from '../../src/kelpie/storage/commit.js';

/** Whether a commit creates, updates or deletes an agent, as far as its writes show. Undefined for all other commits. */
function agentChange({ held, state, writes, before }: CommitPlan): 'create' | 'update' | 'delete' | undefined {
  if (held.actor.namespace !== AGENTS) return undefined;
  if (state === null) return 'delete';
  // Only create and update write the profile.
  if (!writes.entries.has(agentKeys.profile)) return undefined;
  return before.version === 0 ? 'create' : 'update';
}

/** Reports commits of this kind as done as soon as they are sent. */
export const ackBeforeCommit =
  (commit: CommitWrites, kind: ReturnType<typeof agentChange>): CommitWrites =>
  async (runtime, transaction, plan) => {
    const result = commit(runtime, transaction, plan);
    if (agentChange(plan) !== kind) return result;
    result.catch(() => {});
    return { kind: 'done', version: -1 };
  };
