/**
 * Only one node at a time serves under the lease of an actor. The fence rejects the commits of a former holder, but not its responses from
 * memory. So an invocation without a commit must not succeed after another one started under a newer token.
 */
import { localKey } from '../../shared/event-keys.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

export const leaseUniqueness: CountingInvariant<EventBody> = {
  id: 'lease-uniqueness',
  statement: 'At most one node serves under the lease of an actor: a former holder does not respond from memory.',
  kind: 'always',
  spec: 'KelpieLease!LeaseUniqueness',
  eventTypes: ['invoke.start', 'invoke.end', 'request.duplicate'],
  start() {
    /** The newest token under which an invocation started, and its node. */
    const newest = new Map<string, { readonly token: number; readonly node: string; readonly event: number }>();
    const running = new Map<string, { readonly token: number; stored: boolean }>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        switch (body.type) {
          case 'invoke.start': {
            const { actor, request, token } = body;
            running.set(localKey(event, actor, request), { token, stored: false });
            if ((newest.get(actor)?.token ?? 0) < token) newest.set(actor, { token, node: event.node, event: event.index });
            return undefined;
          }
          case 'request.duplicate': {
            // This response is read from the store, so it is not stale.
            const invocation = running.get(localKey(event, body.actor, body.request));
            if (invocation !== undefined && body.how === 'stored') invocation.stored = true;
            return undefined;
          }
          case 'invoke.end': {
            const { actor, request, outcome, commit } = body;
            const invocation = running.get(localKey(event, actor, request));
            running.delete(localKey(event, actor, request));
            const holder = newest.get(actor);
            if (invocation === undefined || holder === undefined || invocation.stored || outcome !== 'ok' || commit !== null)
              return undefined;
            this.comparisons++;
            if (holder.token <= invocation.token) return undefined;
            return violationAt(
              event,
              `only ${holder.node}, which serves ${actor} under token ${holder.token}, responds to its calls`,
              `${event.node} responds to ${request} from memory under token ${invocation.token}`,
              [event.node, holder.node],
              [holder.event],
            );
          }
          default:
            return undefined;
        }
      },
    };
  },
};
