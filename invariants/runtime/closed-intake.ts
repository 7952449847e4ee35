/** A node refuses new calls from the moment when it announces its shutdown. Calls between actors continue work that was accepted. */
import { incarnationOf } from '../shared/event-keys.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../src/core/invariant.js';

export const closedIntake: CountingInvariant<EventBody> = {
  id: 'closed-intake',
  statement:
    'A node that is shutting down accepts no new calls from outside. It refuses them at once, so that callers can try another node.',
  kind: 'always',
  eventTypes: ['node.stop', 'request.accept'],
  start() {
    /** Incarnations that are shutting down, with the event that announced it. */
    const stopping = new Map<string, number>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        if (body.type === 'node.stop') stopping.set(incarnationOf(event), event.index);
        const stop = stopping.get(incarnationOf(event));
        if (stop !== undefined) this.comparisons++;
        if (body.type !== 'request.accept' || (body.depth ?? 0) > 0 || stop === undefined) return undefined;
        return violationAt(
          event,
          `${event.node}, which is shutting down, rejects ${body.request}`,
          `it accepts it for ${body.actor}`,
          undefined,
          [stop],
        );
      },
    };
  },
};
