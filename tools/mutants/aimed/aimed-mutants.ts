/**
 * An invariant without a spec stays only if a bug needs it. These are defects of the runtime for the invariants that no known bug, reported bug,
 * falsified answer or sampled mutant needs. Each was written with its invariant in view, so they are no measure of what storms find.
 */
import type { Defect } from './defect.js';

export interface AimedMutant extends Defect {
  readonly invariant: string;
  /** They take turns. */
  readonly scenarios: readonly string[];
}

export const AIMED_MUTANTS: readonly AimedMutant[] = [
  {
    invariant: 'calls-are-not-overtaken',
    defect: 'the mailbox is a stack',
    file: 'actor/mailbox.ts',
    original: 'this.#queue.shift()',
    replacement: 'this.#queue.pop()',
    scenarios: ['backpressure', 'generated-actors', 'ledger'],
  },
  {
    invariant: 'as-good-as-before',
    defect: 'each claim has its own transaction',
    file: 'ownership/claim-queue.ts',
    original: 'batchSize(this.#runtime.platform, ACTORS_PER_TRANSACTION_MAX)',
    replacement: '1',
    scenarios: ['ordinary-days'],
  },
  {
    invariant: 'deadlines-are-passed-on',
    defect: 'a forwarded call gets a new deadline',
    file: 'calls/routed-call.ts',
    original: 'encodeCall({ ...call, hops, place }, left)',
    replacement: 'encodeCall({ ...call, hops, place }, config.invocationMicros)',
    scenarios: ['slow-calls', 'generated-actors', 'forwarding'],
  },
  {
    invariant: 'doubt-has-a-cause',
    defect: 'an interrupted call forgets that it has called another actor',
    file: 'actor/execution.ts',
    original: 'markUncertain(ended, isOwnError ? hadCalled : hasCalled)',
    replacement: 'ended',
    scenarios: ['generated-actors', 'generated-faults'],
  },
  {
    invariant: 'assertions-hold',
    defect: 'a failover reads all actors at each look',
    file: 'membership/failover.ts',
    original: 'let size = 1;',
    replacement: 'let size = ACTORS_PER_TRANSACTION_MAX;',
    scenarios: ['crowded-node'],
  },
  {
    invariant: 'failures-have-a-cause',
    defect: 'no commit is trusted',
    file: 'actor/committer.ts',
    original: " || !buggified(platform, 'commit/doubt')",
    replacement: '',
    scenarios: ['ledger', 'generated-actors'],
  },
  {
    invariant: 'leases-are-taken-over',
    defect: 'a takeover waits for three leases',
    file: 'ownership/lease-judge.ts',
    original: 'unchanged >= lease.micros',
    replacement: 'unchanged >= 3 * lease.micros',
    scenarios: ['lease-handover', 'zombie-owner'],
  },
  {
    invariant: 'leaving-is-recorded',
    defect: 'a stopped node stays active in the registry',
    file: 'ownership/node-registration.ts',
    original: "record, { status: 'left' }",
    replacement: 'record, {}',
    scenarios: ['shutdown-restart', 'membership-churn'],
  },
  {
    invariant: 'messages-are-found',
    defect: 'an agent keeps only two messages',
    file: 'agents/operations.ts',
    original: 'if (message > AGENT_MESSAGES_KEPT) await ctx.kv.delete(agentKeys.message(message - AGENT_MESSAGES_KEPT));',
    replacement: 'if (message > 2) await ctx.kv.delete(agentKeys.message(message - 2));',
    scenarios: ['agent-loop', 'generated-agents'],
  },
  {
    invariant: 'messages-as-recorded',
    defect: 'the message in progress does not count as pending',
    file: 'agents/operations.ts',
    original: 'pending: queue.length',
    replacement: 'pending: Math.max(0, queue.length - 1)',
    scenarios: ['agent-crud', 'agent-loop', 'generated-agents'],
  },
  {
    invariant: 'no-leak',
    defect: 'an idle actor is deactivated without a release',
    file: 'actor/activation.ts',
    original: 'void this.#host.releases.release(held);\n    this.#end(AGAIN);',
    replacement: "if (reason !== 'idle') void this.#host.releases.release(held);\n    this.#end(AGAIN);",
    scenarios: ['idle-deactivation', 'actor-lifecycle'],
  },
  {
    invariant: 'no-sandbox-is-left',
    defect: 'the sweep ends no sandbox',
    file: 'sandboxes/sandbox-pool.ts',
    original: 'platform.sandboxes.destroy(sandbox)',
    replacement: 'Promise.resolve()',
    scenarios: ['sandbox-pools', 'cluster-sandboxes'],
  },
  {
    invariant: 'possible-moves-succeed',
    defect: 'a target without actors counts as full',
    file: 'migration/move.ts',
    original: 'destination.count >= destination.capacity',
    replacement: 'destination.count === 0 || destination.count >= destination.capacity',
    scenarios: ['mixed-nodes', 'migration'],
  },
  {
    invariant: 'retries-are-bounded',
    defect: 'the pauses between retries do not grow',
    file: 'primitives/retry.ts',
    original: 'PAUSE_MICROS_MAX: Micros = 1_000_000',
    replacement: 'PAUSE_MICROS_MAX: Micros = 20_000',
    scenarios: ['backpressure', 'database-outages'],
  },
  {
    invariant: 'served-calls-do-not-run-again',
    defect: 'only the commit of a repeated call looks for its outcome',
    file: 'actor/execution.ts',
    original: 'if (served !== undefined) return this.#repeat(served, call.request);',
    replacement: '',
    scenarios: ['failing-links', 'generated-faults'],
  },
  {
    invariant: 'waits-end-under-faults',
    defect: 'a call pauses for 4 s after a conflict',
    file: 'actor/execution.ts',
    original: 'return invocation.view.onError(error)',
    replacement: 'await this.#runtime.platform.clock.sleep(4_000_000);\n    return invocation.view.onError(error)',
    scenarios: ['failing-commits', 'generated-faults'],
  },
];
