/** The limits on calls hold even if many arrive at once: calls waiting for an actor, concurrent calls of an actor, and call chains. */
import { getOrInsert, localKey } from '../bookkeeping/event-keys.js';
import { KNOB_MAXIMA } from '../bookkeeping/knob-maxima.js';
import { counted } from '../bookkeeping/message-text.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { violationAt, type Invariant } from '../../src/core/invariant.js';

export const boundedQueues: Invariant<EventBody> = {
  id: 'bounded-queues',
  statement:
    'Calls stay within their limits: those that wait for an actor, those that an actor makes at once, the depth of a call chain, and the hops between nodes.',
  kind: 'always',
  eventTypes: ['request.accept', 'request.answer', 'call.start', 'call.end', 'activate.load', 'forward'],
  start(knobs) {
    const { callsInFlight, callDepth, hops } = { ...KNOB_MAXIMA, ...knobs };
    /** Accepted calls without a response, by incarnation and actor: the indices of their events, of which each response takes the oldest. */
    const waiting = new Map<string, readonly number[]>();
    /** Open calls to other actors, by incarnation and actor. */
    const calling = new Map<string, number>();
    return {
      observe(event) {
        const body = bodyOf(event);
        switch (body.type) {
          case 'request.accept': {
            const actor = localKey(event, body.actor);
            const before = waiting.get(actor) ?? [];
            waiting.set(actor, [...before, event.index]);
            const count = before.length + 1;
            if (count <= body.limit) return undefined;
            return violationAt(
              event,
              `${body.actor} has at most ${counted(body.limit, 'waiting call')} on ${event.node}`,
              `it has ${count}`,
              undefined,
              before,
            );
          }
          case 'request.answer': {
            const actor = localKey(event, body.actor);
            waiting.set(actor, (waiting.get(actor) ?? []).slice(1));
            return undefined;
          }
          case 'forward':
            if (body.hops <= hops) return undefined;
            return violationAt(event, `a call makes at most ${counted(hops, 'hop')}`, `the call to ${body.actor} makes hop ${body.hops}`);
          case 'activate.load':
            calling.set(localKey(event, body.actor), 0);
            return undefined;
          case 'call.start': {
            const count = getOrInsert(calling, localKey(event, body.actor), () => 0) + 1;
            calling.set(localKey(event, body.actor), count);
            const concurrent = Math.max(count, body.inFlight);
            if (concurrent > callsInFlight)
              return violationAt(event, `${body.actor} makes at most ${callsInFlight} calls at once`, `it makes ${concurrent}`);
            if (body.depth <= callDepth) return undefined;
            return violationAt(
              event,
              `call chains are at most ${callDepth} calls deep`,
              `the call from ${body.actor} to ${body.target} has depth ${body.depth}`,
            );
          }
          case 'call.end':
            calling.set(localKey(event, body.actor), Math.max(0, (calling.get(localKey(event, body.actor)) ?? 0) - 1));
            return undefined;
          default:
            return undefined;
        }
      },
    };
  },
};
