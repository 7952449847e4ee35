/** A read of an agent returns its last committed change. */
import { AGENT_EFFECT_TYPES, AgentEffectTracker, stampOf } from '../../shared/agent-effects.js';
import { localKey } from '../../shared/event-keys.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

interface Agent {
  /** The possible states of the agent: more than one while the outcome of a commit is unknown. */
  possible: Set<string | null>;
  /** Token of the newest activation. Reads by older ones are ignored. */
  token: number;
  /** Index of the latest event about a commit; -1 for none. */
  commit: number;
}

const shown = (stamp: string | null): string => stamp ?? 'no agent';

export const readAfterWrite: CountingInvariant<EventBody> = {
  id: 'read-after-write',
  statement: 'A read of an agent returns its last committed change, whichever node responds and whatever crashed in between.',
  kind: 'always',
  spec: 'KelpieAgentService!ReadAfterWrite',
  eventTypes: [...AGENT_EFFECT_TYPES, 'activate.load', 'agent.get'],
  start() {
    const effects = new AgentEffectTracker();
    const agents = new Map<string, Agent>();
    const tokens = new Map<string, number>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        const { commit, effect } = effects.observe(event) ?? {};
        if (commit !== undefined && effect?.after !== undefined) {
          const agent = agents.getOrInsertComputed(effect.actor, (): Agent => ({ possible: new Set([null]), token: 0, commit: -1 }));
          // The fence rejects the commits of older activations.
          if (commit.token < agent.token && commit.fate === 'open') return undefined;
          agent.commit = event.index;
          if (commit.fate === 'open') agent.possible.add(effect.after);
          else if (commit.fate === 'applied' && commit.token >= agent.token) agent.possible = new Set([effect.after]);
          return undefined;
        }
        if (body.type === 'activate.load') {
          const agent = agents.getOrInsertComputed(body.actor, (): Agent => ({ possible: new Set([null]), token: 0, commit: -1 }));
          agent.token = Math.max(agent.token, body.token);
          tokens.set(localKey(event, body.actor), body.token);
          return undefined;
        }
        if (body.type !== 'agent.get') return undefined;
        const agent = agents.get(body.actor);
        if (agent === undefined || tokens.get(localKey(event, body.actor)) !== agent.token) return undefined;
        const stamp = body.incarnation === null || body.version === null ? null : stampOf(body.incarnation, body.version);
        this.comparisons++;
        if (agent.possible.has(stamp)) {
          agent.possible = new Set([stamp]);
          return undefined;
        }
        return violationAt(
          event,
          `a read of ${body.actor} returns what was committed last: ${[...agent.possible].map(shown).join(' or ')}`,
          `it returns ${shown(stamp)}`,
          undefined,
          [agent.commit],
        );
      },
    };
  },
};
