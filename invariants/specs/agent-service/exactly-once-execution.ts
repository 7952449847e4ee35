/**
 * A change that succeeded for its client was committed exactly once. Clients report the idempotency key of each operation, which identifies
 * its commits.
 */
import type { TraceValue } from '../../../src/core/ports.js';
import { AGENT_EFFECT_TYPES, AgentEffectTracker } from '../../shared/agent-effects.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

/** The agent and the idempotency key in the arguments of an operation. Undefined unless it has both. */
function keyOf(args: TraceValue): { readonly actor: string; readonly key: string } | undefined {
  if (typeof args !== 'object' || args === null || !('agent' in args) || !('key' in args)) return undefined;
  const { agent, key } = args;
  return typeof agent === 'string' && typeof key === 'string' ? { actor: `agents:${agent}`, key } : undefined;
}

export const exactlyOnceExecution: CountingInvariant<EventBody> = {
  id: 'exactly-once-execution',
  statement: 'A change to an agent that succeeded for its client was committed exactly once.',
  kind: 'always',
  spec: 'KelpieAgentService!ExactlyOnceExecution',
  eventTypes: [...AGENT_EFFECT_TYPES, 'op.invoke', 'op.ok'],
  start() {
    const effects = new AgentEffectTracker();
    const keyOfOperation = new Map<string, { readonly actor: string; readonly key: string }>();
    /** Keys that agents have looked up. */
    const lookedUp = new Set<string>();
    return {
      comparisons: 0,
      observe(event) {
        effects.observe(event);
        const body = bodyOf(event);
        if (body.type === 'op.invoke') {
          const use = keyOf(body.args);
          if (use !== undefined) keyOfOperation.set(body.op, use);
          return undefined;
        }
        const use = body.type === 'op.ok' ? keyOfOperation.get(body.op) : undefined;
        if (body.type === 'agent.key') lookedUp.add(`${body.actor} ${body.key}`);
        // The service ignores the keys of some operations.
        if (body.type !== 'op.ok' || use === undefined || !lookedUp.has(`${use.actor} ${use.key}`)) return undefined;
        const commits = [...effects.all()].filter(([, { actor, key }]) => actor === use.actor && key === use.key).map(([commit]) => commit);
        const applied = commits.filter(({ fate }) => fate === 'applied');
        const open = commits.some(({ fate }) => fate === 'open');
        this.comparisons++;
        if (applied.length === 1 || (applied.length === 0 && open)) return undefined;
        const seen = applied.length === 0 ? 'no commit' : `commits ${applied.map(({ commit }) => commit).join(' and ')}`;
        return violationAt(
          event,
          `${body.op} succeeded, so exactly one commit under its key took effect`,
          `${seen} took effect`,
          undefined,
          commits.map((commit) => commit.event),
        );
      },
    };
  },
};
