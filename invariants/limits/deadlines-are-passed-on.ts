/**
 * Nodes share no clock, so each message carries the time that is left. A deadline thus moves by the time that the messages of a call
 * travel, and by no more.
 */
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { getOrInsert } from '../bookkeeping/event-keys.js';
import { KNOB_MAXIMA } from '../bookkeeping/knob-maxima.js';
import { DISTURBANCES, whileUndisturbed } from '../bookkeeping/undisturbed.js';
import { type Invariant, violationAt } from '../../src/core/invariant.js';

/** A sender that does not know the incarnation of the receiver learns it and sends again. */
const MESSAGES_PER_DELIVERY = 3;

interface Request {
  /** Calls with this id. Several of them have several deadlines, so they are not judged. */
  calls: number;
  timedOut?: TraceEvent;
}

export const deadlinesArePassedOn: Invariant<EventBody> = {
  id: 'deadlines-are-passed-on',
  statement: 'Before the first fault, no node starts or commits a call whose client has given up at its deadline.',
  kind: 'always',
  eventTypes: [...DISTURBANCES, 'client.invoke', 'client.answer', 'invoke.start', 'commit.start'],
  start: ({ hops = KNOB_MAXIMA.hops } = {}, messageMicros) =>
    whileUndisturbed(messageMicros, (micros) => {
      const boundMicros = (hops + 1) * MESSAGES_PER_DELIVERY * micros;
      const requests = new Map<string, Request>();
      return {
        observe(event) {
          const body = bodyOf(event);
          if (!('request' in body) || typeof body.request !== 'string') return undefined;
          const request = getOrInsert(requests, body.request, (): Request => ({ calls: 0 }));
          if (body.type === 'client.invoke') request.calls += 1;
          if (body.type === 'client.answer' && body.code === 'timeout') request.timedOut = event;
          const { calls, timedOut } = request;
          if (calls !== 1 || timedOut === undefined || event.at - timedOut.at <= boundMicros) return undefined;
          return violationAt(
            event,
            `the work on ${body.request} ends at most ${boundMicros} us after the deadline of its client`,
            `${event.node} ${body.type === 'invoke.start' ? 'starts' : 'commits'} it ${event.at - timedOut.at} us after the deadline`,
            undefined,
            [timedOut.index],
          );
        },
      };
    }),
};
