/**
 * An invocation that writes nothing answers from memory. After the lease has expired another node may have changed the actor, so memory may
 * be stale. The node must therefore compare the lease with its own clock before it responds, even if no timer has fired yet. A response
 * with a commit needs no such check, because commits are fenced.
 */
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { violationAt, type Invariant } from '../../src/core/invariant.js';

export const answersUnderLease: Invariant<EventBody> = {
  id: 'answers-under-lease',
  statement: 'A node responds from memory only while its lease on the actor is valid.',
  kind: 'always',
  eventTypes: ['invoke.end'],
  start: () => ({
    observe(event) {
      const body = bodyOf(event);
      if (body.type !== 'invoke.end' || body.outcome !== 'ok' || body.leftMicros === undefined || body.leftMicros > 0) return undefined;
      return violationAt(
        event,
        `${event.node} responds to ${body.request} from the memory of ${body.actor} only while its lease (token ${body.token}) is valid`,
        `it responds ${Math.abs(body.leftMicros)} us after the lease expired`,
      );
    },
  }),
};
