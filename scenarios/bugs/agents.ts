/** The known bugs of agents and their memory. */
import type { Edit } from '../../src/core/known-bug.js';
import { agentKeys, AGENTS } from '../../src/kelpie/agents/agent-state.js';
import { importing, type KelpieBug } from './bug.js';

/** Only create and update write the profile. */
const WRITES_PROFILE = `plan.state !== null && plan.writes.entries.has('${agentKeys.profile}')`;

/** Reports the commits of agents that meet this condition as done as soon as they are sent. */
const ackBeforeCommit = (condition: string): Edit => ({
  file: 'actor/committer.ts',
  original: 'const result = await commitWrites(this.#runtime, transaction, plan);',
  replacement: `
    const committing = commitWrites(this.#runtime, transaction, plan);
    const isEarly = plan.held.actor.namespace === '${AGENTS}' && ${condition};
    const result = await (isEarly ? (committing.catch(() => {}), { kind: 'done', version: -1 }) : committing);`,
});

export const agentBugs: readonly KelpieBug[] = [
  /** The create of an agent is acknowledged while its commit is in flight. The caller never learns that the commit failed. */
  {
    id: 'create-ack-before-persist',
    summary: 'The creation of an agent is acknowledged before it is committed',
    spec: { module: 'KelpieAgentService', config: 'AckBeforePersist' },
    violates: 'durable-on-success',
    scenarios: ['agent-durability'],
    edits: [ackBeforeCommit(`${WRITES_PROFILE} && plan.before.version === 0`)],
  },
  /** The deletion of an agent is acknowledged while its commit is in flight. The caller never learns that the commit failed. */
  {
    id: 'delete-ack-before-persist',
    summary: 'The deletion of an agent is acknowledged before it is committed',
    spec: { module: 'KelpieAgentService', config: 'AckBeforePersist' },
    violates: 'durable-on-success',
    scenarios: ['agent-durability'],
    edits: [ackBeforeCommit('plan.state === null')],
  },
  /** Readers no longer see expired entries of the working memory, but the entries take up space until they are read. */
  {
    id: 'expired-entries-capacity',
    summary: 'Expired entries still count against the capacity of the working memory',
    violates: 'answers-fit-requests',
    scenarios: ['memory-tiers'],
    edits: [{ file: 'memory-tiers/working-memory.ts', original: 'await this.#dropExpired(key, lacking)', replacement: '0' }],
  },
  /** Operations on the memory of an agent do not wait for each other. When two of them read before either writes, one change is lost. */
  {
    id: 'memory-interleaving',
    summary: 'Concurrent changes to the memory of an agent overwrite each other',
    violates: 'answers-fit-requests',
    scenarios: ['memory-tiers'],
    edits: [{ file: 'memory-tiers/agent-memory.ts', original: 'new Lane()', replacement: '{ run: (operation) => operation() }' }],
  },
  /** Keys of the memory of agents do not contain the agent's id, so that all agents write the same blocks and passages. */
  {
    id: 'unscoped-keys',
    summary: 'All agents share the keys of their memory',
    violates: 'agent-linearizability',
    scenarios: ['agent-calls'],
    edits: [
      {
        file: 'actor/invocation.ts',
        original: 'this.#kv = new InvocationKv(runtime, held, this.view, check);',
        replacement: `
          const own = new InvocationKv(runtime, held, this.view, check);
          const memory = new InvocationKv(runtime, { ...held, keys: new ActorKeys('agents:memory') }, this.view, check);
          const of = (key) => (key.startsWith('memory/') ? memory : own);
          this.#kv = held.actor.namespace !== 'agents' ? own : {
            ...Object.fromEntries(['get', 'has', 'list', 'range', 'set', 'delete'].map((name) => [name, (key, ...rest) => of(key)[name](key, ...rest)])),
            clear: () => own.clear(),
            writes() {
              const mine = own.writes();
              const shared = memory.writes();
              return { cleared: mine.cleared, entries: new Map([...mine.entries, ...shared.entries]), bytes: mine.bytes + shared.bytes };
            },
          };`,
      },
      importing('actor/invocation.ts', 'ActorKeys', '../storage/keys.js'),
      importing('storage/commit.ts', 'ActorKeys', './keys.js'),
      {
        file: 'storage/commit.ts',
        original: 'const key = keys.kvKey(name);\n    const chunks = (): Bytes => keys.kvChunksOf(name);',
        replacement: `
          const space = keys.actor.startsWith('agents:') && name.startsWith('memory/') ? new ActorKeys('agents:memory') : keys;
          const key = space.kvKey(name);
          const chunks = () => space.kvChunksOf(name);`,
      },
    ],
  },
  /** The update of an agent is acknowledged while its commit is in flight. The caller never learns that the commit failed. */
  {
    id: 'update-ack-before-persist',
    summary: 'The update of an agent is acknowledged before it is committed',
    spec: { module: 'KelpieAgentService', config: 'AckBeforePersist' },
    violates: 'durable-on-success',
    scenarios: ['agent-durability'],
    edits: [ackBeforeCommit(`${WRITES_PROFILE} && plan.before.version > 0`)],
  },
  /**
   * Idempotency keys are kept only in the memory of the activation. A request that is repeated after the activation has ended is executed
   * again.
   */
  {
    id: 'volatile-idempotency',
    summary: 'Idempotency keys are forgotten when the agent is deactivated',
    spec: { module: 'KelpieAgentService', config: 'VolatileIdempotency' },
    violates: 'idempotency-guarantee',
    scenarios: ['agent-idempotency', 'aimed-crashes'],
    edits: [
      {
        file: 'agents/agent-actor.ts',
        original: 'this.#keys = new IdempotencyLog(() => host.clusterClock, host.keptMicros, host.pageSize);',
        replacement: `
          const records = new Map();
          this.#keys = {
            find: async (_, key) => records.get(key),
            store: async (_, key, record) => void records.set(key, record),
            clearOthers: (kv) => kv.clear(),
          };`,
      },
    ],
  },
];
