/**
 * A node that stops in order removes itself from the list of active nodes. Placement, load balancing and operators use this list, and calls
 * to a stopped node wait until the node is suspected. The next registration of the node reports the status that it found.
 */
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../src/core/invariant.js';

export const leavingIsRecorded: CountingInvariant<EventBody> = {
  id: 'leaving-is-recorded',
  statement: 'After a graceful shutdown a node is not listed as active, unless it could not reach the registry.',
  kind: 'always',
  eventTypes: ['node.leave', 'node.register'],
  start() {
    /** The latest registration of each node whose leaving the registry recorded. */
    const left = new Map<string, { readonly nodeLife: number; readonly event: number }>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        if (body.type === 'node.leave' && body.recorded === true) left.set(event.node, { nodeLife: body.nodeLife, event: event.index });
        const leaving = left.get(event.node);
        if (body.type === 'node.register' && leaving?.nodeLife === body.nodeLife - 1) this.comparisons++;
        if (body.type !== 'node.register' || body.earlier !== 'active' || leaving?.nodeLife !== body.nodeLife - 1) return undefined;
        return violationAt(
          event,
          `the registry lists registration ${body.nodeLife - 1} of ${event.node} as left, because the node shut down gracefully`,
          `the next registration finds it listed as ${body.earlier}`,
          undefined,
          [leaving.event],
        );
      },
    };
  },
};
