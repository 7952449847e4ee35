/**
 * A user of agents. Some agents are permanent: each change adds a memory block with the name of the operation, so that a read shows which
 * changes are there. Others are created and deleted during the run.
 */
import { type AgentResult, AgentService, type AgentView, type MessageOutcome } from '../../../src/kelpie/agents/agent-service.js';
import type { KelpieClient } from '../../../src/kelpie/calls/client.js';
import type { Clock, Micros, TraceValue } from '../../../src/core/ports.js';
import type { Operation } from '../../../src/core/run.js';
import { hasFormOf } from './answer-checks.js';
import { agentSpec, blockOf, endOf, PAGE, stampOf, viewOf } from './agent-answers.js';
import type { WorkloadClient } from '../builders/kelpie-scenario.js';
import { type HistoryEntry, type History, combineOutcomes, type Outcome, LONG_DEADLINE_MICROS } from './history.js';

export const AGENT_ACTIONS = ['remember', 'look', 'message', 'create', 'delete', 'list'] as const;
/**
 * `remember` and `look` change and read a permanent agent, `touch` and `visit` one that may have been deleted. `found` and `retire`
 * create and delete an agent that no other operation uses, so that `confirm` can tell whether they took effect.
 */
export type AgentAction = (typeof AGENT_ACTIONS)[number] | 'touch' | 'visit' | 'found' | 'retire';

/** How often a request is sent at once, and under which idempotency key. */
export interface Repetition {
  readonly times: number;
  /** The name of the operation when left out. */
  readonly key?: string;
}

export type AgentOperation = Operation & {
  readonly kind: 'agent';
  readonly op: string;
  readonly deadlineMicros: Micros;
  readonly action: AgentAction;
  readonly agent: string;
  /** The text of a message to the agent. */
  readonly text: string;
};

/**
 * Messages to agents. The simulated model calls the tools that a message names: none, repeatable tools, tools with side effects, or a
 * question to agent `g1`, which may be the receiver itself.
 */
export const MESSAGES: readonly string[] = [
  'hello',
  'use echo {"a":1}\nuse add {"a":1,"b":2}',
  'use count {"name":"c"}',
  'use http_put {"key":"k","value":1}\nuse working_count {"key":"n","by":1}',
  'use ask_agent {"agent":"g1","text":"use add {\\"a\\":1,\\"b\\":2}"}',
];

/** An agent that no drawn operation uses. */
const NEWCOMER = 'newcomer';
/** Refusals of requests to an agent that may have been deleted. */
const MAYBE_DELETED = ['not-found'];
/** A message may take longer than its deadline. */
const MAYBE_SLOW = ['timeout'];

export class AgentClient implements WorkloadClient<AgentOperation> {
  readonly #service: AgentService;
  readonly #history: History;
  readonly #isOwn: (agent: string) => boolean;
  #hasNewcomer = false;

  /** @param isOwn leaves the agents of other workloads out of lists. */
  constructor(client: KelpieClient, clock: Clock, history: History, isOwn: (agent: string) => boolean = () => true) {
    this.#isOwn = isOwn;
    this.#service = new AgentService(client, clock);
    this.#history = history;
  }

  /** Sends one `remember` request several times at once, perhaps under a key that is already used. Returns whether it has succeeded. */
  async rememberRepeatedly(op: string, agent: string, deadlineMicros: Micros, { times, key = op }: Repetition): Promise<boolean> {
    const send = (): Promise<Outcome<TraceValue>> =>
      outcomeOf(this.#service.update(agent, { blocks: [blockOf(agent, op)] }, { key, deadlineMicros }));
    const entry = {
      op,
      kind: 'agent remember',
      args: { agent, key, times },
      writes: [agent],
      // Another request may have used the key before.
      refusals: ['idempotency-mismatch'],
      answer: stampOf(agent),
    };
    const result = await this.#history.record(entry, async () => combineOutcomes(await Promise.all(Array.from({ length: times }, send))));
    return result !== undefined;
  }

  async perform({ op, action, agent, text, deadlineMicros }: AgentOperation): Promise<void> {
    const service = this.#service;
    const options = { key: op, deadlineMicros };
    const entry = { op, kind: `agent ${action}`, args: { agent, key: op }, answer: stampOf(agent) };
    switch (action) {
      case 'remember':
        await this.#history.record({ ...entry, writes: [agent] }, () =>
          withOneRetry(() => service.update(agent, { blocks: [blockOf(agent, op)] }, options)),
        );
        return;
      case 'look':
        await this.#history.record(lookEntry(op, agent), () => outcomeOf(service.get(agent, { deadlineMicros })));
        return;
      case 'message':
        await this.#history.record(
          { ...entry, args: { agent, key: op, text }, refusals: [...MAYBE_DELETED, ...MAYBE_SLOW], answer: endOf(text) },
          () => withOneRetry(() => service.sendMessage(agent, text, options)),
        );
        return;
      case 'create':
        await this.#history.record({ ...entry, refusals: ['already-exists'] }, () =>
          withOneRetry(() => service.create(agent, agentSpec(agent), options)),
        );
        return;
      case 'delete':
        await this.#history.record({ ...entry, refusals: MAYBE_DELETED }, () => withOneRetry(() => service.delete(agent, options)));
        return;
      case 'found':
        await this.#history.record({ ...entry, kind: 'agent create', writes: [agent] }, () =>
          withOneRetry(() => service.create(agent, agentSpec(agent), options)),
        );
        return;
      case 'retire':
        await this.#history.record({ ...entry, kind: 'agent delete', writes: [agent] }, () =>
          withOneRetry(() => service.delete(agent, options)),
        );
        return;
      case 'touch':
        await this.#history.record({ ...entry, refusals: MAYBE_DELETED }, () =>
          withOneRetry(() => service.update(agent, { name: op }, options)),
        );
        return;
      case 'visit':
        await this.#history.record({ ...entry, refusals: MAYBE_DELETED, answer: viewOf(agent) }, () =>
          outcomeOf(service.get(agent, { deadlineMicros })),
        );
        return;
      case 'list':
        await this.#history.record({ ...entry, answer: PAGE }, async () => {
          const page = await service.list({}, { deadlineMicros });
          return page.kind === 'ok' ? { ...page, result: { ...page.result, agents: page.result.agents.filter(this.#isOwn) } } : page;
        });
        return;
    }
  }

  /** Creates a permanent agent. Repeats until it succeeds. */
  async createUntilDone(agent: string): Promise<void> {
    // With one key for all attempts, a later attempt gets the result of an earlier one that took effect.
    const key = `settle-${agent}`;
    const options = { key, deadlineMicros: LONG_DEADLINE_MICROS };
    await this.#history.recordUntilSuccess(
      (op) => ({ op, kind: 'agent create', args: { agent, key }, answer: stampOf(agent) }),
      () => outcomeOf(this.#service.create(agent, agentSpec(agent), options)),
    );
  }

  /** Changes a permanent agent and creates a new one, to check that the healed system accepts writes. */
  async probe(agent: string | undefined): Promise<void> {
    if (agent === undefined) return;
    await Promise.all([this.#change(agent), this.#createNewcomer()]);
  }

  /** Sends a message to the agent that `probe` created. */
  async probeMessage(): Promise<void> {
    const op = this.#history.nextName();
    const text = MESSAGES[0] ?? '';
    const entry = { op, kind: 'agent message', args: { agent: NEWCOMER, key: op, text }, answer: endOf(text) };
    await this.#history.record(entry, async () =>
      completed(await this.#service.sendMessage(NEWCOMER, text, { key: op, deadlineMicros: LONG_DEADLINE_MICROS })),
    );
  }

  async #change(agent: string): Promise<void> {
    const change = this.#history.nextName();
    const entry = { op: change, kind: 'agent remember', args: { agent, key: change }, writes: [agent], answer: stampOf(agent) };
    await this.#history.record(entry, () =>
      outcomeOf(this.#service.update(agent, { blocks: [blockOf(agent, change)] }, { key: change, deadlineMicros: LONG_DEADLINE_MICROS })),
    );
  }

  async #createNewcomer(): Promise<void> {
    if (this.#hasNewcomer) return;
    this.#hasNewcomer = true;
    const key = this.#history.nextName();
    await this.#history.record({ op: key, kind: 'agent create', args: { agent: NEWCOMER, key }, answer: stampOf(NEWCOMER) }, () =>
      outcomeOf(this.#service.create(NEWCOMER, agentSpec(NEWCOMER), { key, deadlineMicros: LONG_DEADLINE_MICROS })),
    );
  }

  /** Reads whether a `found` or a `retire` has taken effect, and does nothing for other operations. Repeats until it succeeds. */
  async confirm({ op: write, action, agent }: AgentOperation): Promise<void> {
    if (action !== 'found' && action !== 'retire') return;
    await this.#history.recordUntilSuccess<{ readonly exists: boolean }>(
      (op) => ({
        op,
        kind: 'agent confirm',
        args: { agent },
        answer: hasFormOf({ exists: false }),
        shows: ({ exists }) => ({ target: agent, marks: exists === (action === 'found') ? [write] : [] }),
      }),
      async () => {
        const read = await outcomeOf(this.#service.get(agent, { deadlineMicros: LONG_DEADLINE_MICROS }));
        if (read.kind === 'ok') return { kind: 'ok', result: { exists: true } };
        return read.error.code === 'not-found' ? { kind: 'ok', result: { exists: false } } : read;
      },
    );
  }

  /** Reads a permanent agent. Repeats until it succeeds. */
  async lookUntilAnswered(agent: string): Promise<void> {
    await this.#history.recordUntilSuccess(
      (op) => lookEntry(op, agent),
      () => outcomeOf(this.#service.get(agent, { deadlineMicros: LONG_DEADLINE_MICROS })),
    );
  }
}

const lookEntry = (op: string, agent: string): HistoryEntry<TraceValue> => ({
  op,
  kind: 'agent look',
  args: { agent },
  answer: viewOf(agent),
  shows: (view) => ({ target: agent, marks: (view as unknown as AgentView).blocks.map(({ label }) => label) }),
});

/**
 * Repeats a request once, under its idempotency key, if the result is unknown. A failed repetition proves nothing, because the first
 * request may still take effect.
 */
async function withOneRetry<T>(request: () => Promise<AgentResult<T>>): Promise<Outcome<TraceValue>> {
  const first = await outcomeOf(request());
  if (first.kind !== 'unknown') return first;
  const second = await outcomeOf(request());
  return second.kind === 'ok' ? second : first;
}

/** Treats a message that the agent could not complete as an unknown outcome. */
function completed(result: AgentResult<MessageOutcome>): Outcome<TraceValue> {
  if (result.kind !== 'ok' || result.result.status === 'done') return result as Outcome<TraceValue>;
  return { kind: 'unknown', error: result.result.error ?? { code: 'actor-error' } };
}

/** `AgentResult` has the shape of an `Outcome`, and agents answer with plain JSON. */
const outcomeOf = <T>(result: Promise<AgentResult<T>>): Promise<Outcome<TraceValue>> => result as Promise<Outcome<TraceValue>>;
