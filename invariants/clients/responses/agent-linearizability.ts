/**
 * The operations on each agent have one order that respects real time and matches every response. Requests to create an agent under one
 * idempotency key take effect once. So they count as one operation, which lasts from the first request to the first success. A list of agents
 * counts as a read of each agent.
 */
import type { TraceValue } from '../../../src/core/ports.js';
import { argumentOf, type ClientOperation, HISTORY_TYPES, historyChecker, resultOf } from '../../shared/client-history.js';
import type { EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import type { Invariant } from '../../../src/core/invariant.js';
import { type AgentRecordInput, agentRecordModel, type AgentRecordOutput } from '../models/agent-record-model.js';
import { type ClientEffect, SearchBudget } from '../models/client-effects.js';

type AgentRecordEffect = ClientEffect<AgentRecordInput, AgentRecordOutput>;

/** The part of a result that describes an agent. */
type AgentResult = {
  readonly incarnation: string;
  readonly version: number;
  readonly name?: string;
  readonly blocks?: readonly { readonly label: string }[];
};

const agentIn = (value: TraceValue | undefined): AgentResult | undefined =>
  typeof value === 'object' && value !== null && 'incarnation' in value ? (value as unknown as AgentResult) : undefined;

const codeOf = ({ response }: ClientOperation): string | undefined => (response?.type === 'op.fail' ? response.code : undefined);

/**
 * The creations of agents, one for all requests with the same agent and key. `by` is the request that succeeded first, or else the first
 * one. `call` is the position of the first one.
 */
function creationsIn(operations: readonly ClientOperation[]): readonly { readonly by: ClientOperation; readonly call: number }[] {
  const groups = new Map<string, { by: ClientOperation; readonly call: number }>();
  for (const operation of operations) {
    if (operation.invocation.kind !== 'agent create') continue;
    const name = JSON.stringify([argumentOf(operation, 'agent'), argumentOf(operation, 'key') ?? operation.invocation.op]);
    const group = groups.getOrInsertComputed(name, () => ({ by: operation, call: operation.call }));
    if (succeededBefore(operation, group.by)) group.by = operation;
    // A failure decides the outcome only if there is no other request.
    else if (group.by !== operation && group.by.response?.type === 'op.fail')
      group.by = { ...operation, response: undefined, responseEvent: undefined };
  }
  return [...groups.values()];
}

const succeededBefore = (a: ClientOperation, b: ClientOperation): boolean =>
  a.response?.type === 'op.ok' && (b.response?.type !== 'op.ok' || (a.responseEvent?.index ?? 0) < (b.responseEvent?.index ?? 0));

function agentEffects(operations: readonly ClientOperation[], isOperation: (label: string) => boolean): readonly AgentRecordEffect[] {
  const creations = creationsIn(operations);
  const named = new Set(creations.flatMap(({ by }) => agentIn(resultOf(by))?.incarnation ?? []));
  /** Null for incarnations that no creation returned. The model cannot distinguish them. */
  const known = (incarnation: string): string | null => (named.has(incarnation) ? incarnation : null);
  const created = creations.flatMap(({ by, call }): readonly AgentRecordEffect[] => {
    const agent = argumentOf(by, 'agent');
    if (typeof agent !== 'string') return [];
    const code = codeOf(by);
    const result = agentIn(resultOf(by));
    const input: AgentRecordInput = { kind: 'create', agent, name: agent, incarnation: result?.incarnation ?? null };
    if (code === 'already-exists') return [{ by, call, input, output: { kind: 'present' } }];
    return code === undefined ? [{ by, call, input, output: changedIn(result) }] : [];
  });
  const others = operations.flatMap((by): readonly AgentRecordEffect[] => {
    const agent = argumentOf(by, 'agent');
    const input = typeof agent === 'string' ? inputOf(by, agent) : undefined;
    const code = codeOf(by);
    // Other failures do not depend on the agent.
    if (input === undefined || (code !== undefined && code !== 'not-found')) return [];
    if (code === 'not-found') return [{ by, input, output: { kind: 'absent' } }];
    const result = agentIn(resultOf(by));
    if (input.kind === 'get') {
      if (result === undefined) return [];
      const { incarnation, version, name = '', blocks = [] } = result;
      const labels = blocks.map(({ label }) => label).filter(isOperation);
      return [{ by, input, output: { kind: 'view', incarnation: known(incarnation), version, name, labels } }];
    }
    return [{ by, input, output: changedIn(result, known) }];
  });
  return [...created, ...others, ...listEffects(operations)];
}

/** What a change answered; undefined without an answer. */
const changedIn = (
  result: AgentResult | undefined,
  known: (incarnation: string) => string | null = (incarnation) => incarnation,
): AgentRecordOutput | undefined =>
  result === undefined ? undefined : { kind: 'changed', incarnation: known(result.incarnation), version: result.version };

/** A list says of each agent that some client asked for or that some list contains whether it exists. */
function listEffects(operations: readonly ClientOperation[]): readonly AgentRecordEffect[] {
  const lists = operations.flatMap((by) => {
    const result = by.invocation.kind === 'agent list' ? resultOf(by) : undefined;
    return typeof result === 'object' && result !== null && 'agents' in result
      ? [{ by, listed: new Set(result.agents as unknown as readonly string[]) }]
      : [];
  });
  if (lists.length === 0) return [];
  const agents = new Set([
    ...operations
      .filter(({ invocation }) => invocation.kind === 'agent create')
      .flatMap((by) => {
        const agent = argumentOf(by, 'agent');
        return typeof agent === 'string' ? [agent] : [];
      }),
    ...lists.flatMap(({ listed }) => [...listed]),
  ]);
  return lists.flatMap(({ by, listed }) =>
    Array.from(
      agents,
      (agent) => ({ by, input: { kind: 'list', agent }, output: { kind: listed.has(agent) ? 'present' : 'absent' } }) as const,
    ),
  );
}

function inputOf({ invocation: { op, kind } }: ClientOperation, agent: string): AgentRecordInput | undefined {
  switch (kind) {
    case 'agent touch':
      return { kind: 'rename', agent, name: op };
    case 'agent remember':
      return { kind: 'remember', agent, label: op };
    case 'agent delete':
      return { kind: 'delete', agent };
    case 'agent look':
    case 'agent visit':
      return { kind: 'get', agent };
    default:
      return undefined;
  }
}

export const agentLinearizability: Invariant<EventBody> = {
  id: 'agent-linearizability',
  statement: 'Each operation on an agent seems to take effect at one moment between its invocation and its response.',
  kind: 'always',
  eventTypes: HISTORY_TYPES,
  start: () =>
    historyChecker((history, count) =>
      new SearchBudget(count).judge(
        agentEffects(history.all(), (label) => history.has(label)),
        agentRecordModel,
        'agent',
      ),
    ),
};
