/** Before a node shuts down gracefully, it responds to every call that it has accepted, if only with `shutting-down`. */
import { type CountingInvariant, violationAt } from '../../src/core/invariant.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { getOrInsert } from '../bookkeeping/event-keys.js';
import { listed } from '../bookkeeping/message-text.js';
import { PerProcess, PROCESS_ENDS } from '../bookkeeping/processes.js';

export const shutdownAnswersCalls: CountingInvariant<EventBody> = {
  id: 'shutdown-answers-calls',
  statement: 'A node responds to each accepted call at most once, and to all of them before a graceful shutdown ends.',
  kind: 'always',
  eventTypes: [...PROCESS_ENDS, 'request.accept', 'request.answer'],
  start() {
    /** For each open request, the events that have accepted its copies. */
    const processes = new PerProcess(() => new Map<string, number[]>());
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        const { node } = event;
        const open = processes.observe(event) ?? processes.of(event);
        if (body.type === 'request.accept') getOrInsert(open, body.request, () => []).push(event.index);
        if (body.type === 'request.answer') {
          this.comparisons++;
          const copies = open.get(body.request);
          if (copies === undefined)
            return violationAt(event, `${node} responds to ${body.request} as often as it accepted it`, 'it responds again');
          copies.shift();
          if (copies.length === 0) open.delete(body.request);
        }
        if (body.type !== 'exit' || open.size === 0) return undefined;
        const seen = `calls without a response (${open.size}): ${listed([...open.keys()])}`;
        return violationAt(event, `${node} responds to every accepted call before it stops`, seen, undefined, [...open.values()].flat());
      },
    };
  },
};
