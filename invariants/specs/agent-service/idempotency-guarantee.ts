/**
 * Once an operation on an agent has used an idempotency key, the key stays known, whatever crashes. So no repetition takes effect again.
 */
import { AGENT_EFFECT_TYPES, AgentEffectTracker } from '../../shared/agent-effects.js';
import { localKey } from '../../shared/event-keys.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

export const idempotencyGuarantee: CountingInvariant<EventBody> = {
  id: 'idempotency-guarantee',
  statement: 'A request to an agent takes effect at most once under its idempotency key, and each repetition finds that key.',
  kind: 'always',
  spec: 'KelpieAgentService!IdempotencyGuarantee',
  eventTypes: [...AGENT_EFFECT_TYPES, 'activate.load'],
  start() {
    const effects = new AgentEffectTracker();
    /** For each key: the commit in which it took effect, and all commits in which it may have. */
    const used = new Map<
      string,
      { applied: { readonly commit: string; readonly event: number } | undefined; readonly tried: Set<string> }
    >();
    const keyed = (actor: string, key: string) =>
      used.getOrInsertComputed(`${actor} ${key}`, () => ({
        applied: undefined as { readonly commit: string; readonly event: number } | undefined,
        tried: new Set<string>(),
      }));
    /** Token of the newest activation of each agent. */
    const newest = new Map<string, number>();
    /** Token of each activation, by incarnation and agent. */
    const tokens = new Map<string, number>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        if (body.type === 'activate.load') {
          tokens.set(localKey(event, body.actor), body.token);
          newest.set(body.actor, Math.max(body.token, newest.get(body.actor) ?? 0));
          return undefined;
        }
        const { commit, effect } = effects.observe(event) ?? {};
        if (commit !== undefined && effect?.key !== undefined) {
          const use = keyed(effect.actor, effect.key);
          use.tried.add(commit.commit);
          if (commit.fate !== 'applied') return undefined;
          const other = (use.applied ??= { commit: commit.commit, event: event.index });
          if (other.commit === commit.commit) return undefined;
          return violationAt(
            event,
            `key ${effect.key} of ${effect.actor} takes effect only in commit ${other.commit}`,
            `it also takes effect in commit ${commit.commit}`,
            undefined,
            [other.event],
          );
        }
        if (body.type !== 'agent.key') return undefined;
        const use = keyed(body.actor, body.key);
        // An older activation may read old data, but cannot commit.
        if (tokens.get(localKey(event, body.actor)) !== newest.get(body.actor)) return undefined;
        this.comparisons++;
        if (body.how === 'miss' && use.applied !== undefined) {
          return violationAt(
            event,
            `key ${body.key} of ${body.actor} is known, because commit ${use.applied.commit} used it`,
            `${body.operation} does not find it`,
            undefined,
            [use.applied.event],
          );
        }
        if (body.how !== 'miss' && use.tried.size === 0) {
          return violationAt(
            event,
            `key ${body.key} of ${body.actor} is new, because no commit used it`,
            `${body.operation} finds it (${body.how})`,
          );
        }
        return undefined;
      },
    };
  },
};
