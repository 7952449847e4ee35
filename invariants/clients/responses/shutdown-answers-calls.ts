/** Before a node shuts down gracefully, it responds to every call that it has accepted, if only with `shutting-down`. */
import { type CountingInvariant, violationAt } from '../../../src/core/invariant.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { listed } from '../../shared/message-text.js';
import { AcceptedCalls } from '../../shared/tickets.js';

export const shutdownAnswersCalls: CountingInvariant<EventBody> = {
  id: 'shutdown-answers-calls',
  statement: 'A node responds to each accepted call at most once, and to all of them before a graceful shutdown ends.',
  kind: 'always',
  eventTypes: ['exit', 'request.accept', 'request.answer'],
  start() {
    const calls = new AcceptedCalls();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        const { node } = event;
        const call = calls.observe(event);
        if (body.type === 'request.answer' && body.ticket !== undefined) {
          this.comparisons++;
          if (call === undefined)
            return violationAt(event, `${node} responds to ${body.request} as often as it accepted it`, 'it responds again');
        }
        const open = body.type === 'exit' ? calls.openAt(event) : [];
        if (open.length === 0) return undefined;
        const seen = `calls without a response (${open.length}): ${listed(open.map(({ request }) => request))}`;
        return violationAt(
          event,
          `${node} responds to every accepted call before it stops`,
          seen,
          undefined,
          open.map((one) => one.event.index),
        );
      },
    };
  },
};
