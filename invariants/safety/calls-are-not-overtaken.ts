/**
 * A caller that is overtaken again and again only looks slow to all other invariants. Calls that arrive before their actor is active may take
 * a detour over other nodes, and a repeated one joins its first copy. Of those that arrive during its deactivation, it serves only the ones
 * that block its hook. So only the others have a place in line.
 */
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { actorOf, localKey } from '../bookkeeping/event-keys.js';
import { type CountingInvariant, violationAt } from '../../src/core/invariant.js';

interface Mailbox {
  /** Index of the event that accepted each waiting call. */
  readonly waiting: Map<string, number>;
  /** Between two runs of an unfinished operation, reads may go first. */
  isPausing?: true;
  isClosed?: true;
  /** The call that started last. */
  last?: { readonly request: string; readonly accepted: number; readonly started: TraceEvent };
}

export const callsAreNotOvertaken: CountingInvariant<EventBody> = {
  id: 'calls-are-not-overtaken',
  statement: 'An active actor starts its calls in the order in which its node accepted them.',
  kind: 'always',
  eventTypes: [
    'activate.done',
    'deactivate.start',
    'request.accept',
    'request.duplicate',
    'request.answer',
    'invoke.start',
    'operation.interrupt',
    'operation.resume',
  ],
  start() {
    const mailboxes = new Map<string, Mailbox>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        const key = localKey(event, actorOf(body) ?? '');
        if (body.type === 'activate.done') mailboxes.set(key, { waiting: new Map() });
        const mailbox = mailboxes.get(key);
        if (mailbox === undefined) return undefined;
        const { waiting, last } = mailbox;
        if (body.type === 'deactivate.start') mailbox.isClosed = true;
        if (body.type === 'request.accept' && !mailbox.isClosed) waiting.set(body.request, event.index);
        if (body.type === 'request.duplicate' || body.type === 'request.answer') waiting.delete(body.request);
        if (body.type === 'operation.resume') waiting.delete(body.request);
        if (body.type === 'operation.interrupt') mailbox.isPausing = true;
        if (body.type === 'operation.resume' && mailbox.isPausing) mailboxes.set(key, { waiting: new Map() });
        if (body.type !== 'invoke.start' || mailbox.isPausing) return undefined;
        const accepted = waiting.get(body.request);
        waiting.delete(body.request);
        // Copies of a call that only reads wait one by one, so its id does not say which has started.
        if (accepted === undefined || body.onlyReads) return undefined;
        mailbox.last = { request: body.request, accepted, started: event };
        if (last !== undefined) this.comparisons++;
        if (last === undefined || last.accepted < accepted) return undefined;
        return violationAt(
          event,
          `${body.actor} starts ${body.request} before ${last.request}, which ${event.node} accepted later`,
          'the later call started first',
          undefined,
          [accepted, last.accepted, last.started.index],
        );
      },
    };
  },
};
