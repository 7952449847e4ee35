/**
 * When a node has lost a claim, or gives it up because the lease expired, it reports the end once and stops renewing. A claim that stays in
 * the list of renewals keeps a lease alive that other nodes wait for, or is lost again with every renewal.
 */
import { localKey } from '../shared/event-keys.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../src/core/invariant.js';

export const claimsEndOnce: CountingInvariant<EventBody> = {
  id: 'claims-end-once',
  statement: 'A claim ends only once: a node does nothing more with a claim that it has lost or that has expired.',
  kind: 'always',
  eventTypes: ['lease.expire-local', 'lease.lost'],
  start() {
    /** How each claim ended, by the incarnation that held it. */
    const ended = new Map<string, { readonly how: string; readonly event: number }>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        if (body.type !== 'lease.expire-local' && body.type !== 'lease.lost') return undefined;
        const how = body.type === 'lease.lost' ? 'was lost to another holder' : 'expired';
        const claim = localKey(event, body.actor, body.token);
        const before = ended.get(claim);
        ended.set(claim, { how, event: event.index });
        this.comparisons++;
        if (before === undefined) return undefined;
        return violationAt(
          event,
          `the claim of ${event.node} on ${body.actor} (token ${body.token}) has ended: it ${before.how}`,
          `afterwards it ${how}`,
          undefined,
          [before.event],
        );
      },
    };
  },
};
