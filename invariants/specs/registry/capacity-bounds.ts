/**
 * Two sources must show that a node is within its capacity: its own count at each claim, and the leases that it renews in one transaction,
 * all of which it holds at that version.
 */
import type { TraceEvent } from '../../../src/core/trace.js';
import { counted } from '../../shared/message-text.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

interface Renewed {
  version: number;
  readonly actors: Set<string>;
}

export const capacityBounds: CountingInvariant<EventBody> = {
  id: 'capacity-bounds',
  statement: 'A node never holds more actors than its capacity, even if it makes many claims at once.',
  kind: 'always',
  spec: 'KelpieRegistry!CapacityBounds',
  eventTypes: ['node.register', 'claim.commit', 'lease.renew'],
  start() {
    const capacities = new Map<string, number>();
    const renewed = new Map<string, Renewed>();
    /** The event of the latest claim of each node. */
    const claimed = new Map<string, number>();
    const judge = (event: TraceEvent, held: number, capacity: number): ViolationDetails | undefined => {
      const before = claimed.get(event.node);
      if (event.body.type === 'claim.commit') claimed.set(event.node, event.index);
      if (held <= capacity) return undefined;
      return violationAt(event, `${event.node} holds at most ${counted(capacity, 'actor')}`, `it holds ${held}`, undefined, [before]);
    };
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        const { node } = event;
        switch (body.type) {
          case 'node.register':
            capacities.set(node, body.capacity);
            renewed.delete(node);
            return undefined;
          case 'claim.commit':
            this.comparisons++;
            return judge(event, body.count, body.capacity);
          case 'lease.renew': {
            const capacity = capacities.get(node);
            let batch = renewed.get(node);
            if (batch?.version !== body.version) {
              batch = { version: body.version, actors: new Set() };
              renewed.set(node, batch);
            }
            batch.actors.add(body.actor);
            if (capacity !== undefined) this.comparisons++;
            return capacity === undefined ? undefined : judge(event, batch.actors.size, capacity);
          }
          default:
            return undefined;
        }
      },
    };
  },
};
