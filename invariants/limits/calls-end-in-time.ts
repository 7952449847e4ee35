/**
 * Every request that a node accepts ends in time, unless the node dies first, and so does every call and operation of a client. What is
 * still open at the end of the run must be younger than the longest deadline.
 */
import type { Micros } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { getOrInsert, incarnationOf } from '../bookkeeping/event-keys.js';
import { endsIncarnation, TimeSinceHeal, TIME_SINCE_HEAL_TYPES } from '../bookkeeping/time-since-heal.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type Invariant } from '../../src/core/invariant.js';

/** More than the longest deadline, a forward, and the time to resolve an unknown commit together. */
const DURATION_MICROS_MAX: Micros = 150_000_000;

export const callsEndInTime: Invariant<EventBody> = {
  id: 'calls-end-in-time',
  statement: 'No request or client operation is still open after 150 s without faults, unless its process dies.',
  kind: 'always',
  eventTypes: [
    'request.accept',
    'request.answer',
    'client.invoke',
    'client.answer',
    'op.invoke',
    'op.ok',
    'op.fail',
    'op.info',
    ...TIME_SINCE_HEAL_TYPES,
  ],
  start() {
    /** Open calls, by incarnation. The same request may be accepted more than once. */
    const open = new Map<string, Map<string, TraceEvent[]>>();
    const sinceHeal = new TimeSinceHeal();
    const begin = (event: TraceEvent, what: string): undefined => {
      const calls = getOrInsert(open, incarnationOf(event), () => new Map<string, TraceEvent[]>());
      getOrInsert(calls, what, () => []).push(event);
    };
    const end = (event: TraceEvent, what: string): ViolationDetails | undefined => {
      const calls = open.get(incarnationOf(event));
      const waiting = calls?.get(what);
      if (waiting?.shift() === undefined) return violationAt(event, `${what} ends once, after its start`, `it ends again on ${event.node}`);
      if (waiting.length === 0) calls?.delete(what);
      return undefined;
    };
    return {
      observe(event) {
        sinceHeal.observe(event);
        const body = bodyOf(event);
        if (endsIncarnation(body)) {
          open.delete(incarnationOf(event));
          return undefined;
        }
        switch (body.type) {
          case 'request.accept':
            return begin(event, `request ${body.request} of ${body.actor}`);
          case 'request.answer':
            // `shutdown-answers-calls` reports a node that answers twice.
            end(event, `request ${body.request} of ${body.actor}`);
            return undefined;
          case 'client.invoke':
            return begin(event, `call ${body.request}`);
          case 'client.answer':
            return end(event, `call ${body.request}`);
          case 'op.invoke':
            return begin(event, `operation ${body.op}`);
          case 'op.ok':
          case 'op.fail':
          case 'op.info':
            return end(event, `operation ${body.op}`);
          default:
            return undefined;
        }
      },
      finish() {
        if (!sinceHeal.ended) return 'unknown';
        for (const calls of open.values()) {
          for (const [what, waiting] of calls) {
            for (const event of waiting) {
              const age = sinceHeal.untilEnd(event.at);
              if (age >= DURATION_MICROS_MAX)
                return violationAt(event, `${what} ends within its deadline`, `it is still open after ${age} us without faults`);
            }
          }
        }
        return undefined;
      },
    };
  },
};
