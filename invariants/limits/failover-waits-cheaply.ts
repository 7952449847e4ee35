/**
 * The leases of a failed node last for many heartbeats, and the primary looks again at each of them. If it read every actor every time, the
 * failover of a large node would take more than the primary has.
 */
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { type CountingInvariant, violationAt } from '../../src/core/invariant.js';

/** Actors that one transaction may read in vain. */
const WAITING_MAX = 20;

export const failoverWaitsCheaply: CountingInvariant<EventBody> = {
  id: 'failover-waits-cheaply',
  statement: 'While the leases of a failed node last, its failover reads only a few of its actors at a time.',
  kind: 'always',
  eventTypes: ['failover.page'],
  start: () => ({
    comparisons: 0,
    observe(event) {
      const body = bodyOf(event);
      if (body.type === 'failover.page') this.comparisons++;
      if (body.type !== 'failover.page' || body.waiting <= WAITING_MAX) return undefined;
      return violationAt(
        event,
        `${event.node} reads at most ${WAITING_MAX} actors of ${body.member} whose leases are not over`,
        `it read ${body.waiting} in one transaction`,
      );
    },
  }),
};
