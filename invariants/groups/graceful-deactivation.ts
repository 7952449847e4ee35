/**
 * `graceful-deactivation` for other programs, whose events have no tickets. Before the deactivation of an actor ends, every call that waited for
 * it at the start was served or answered.
 *
 * One case needs care. If a forwarded call times out, it returns to the forwarding node and may wait for the actor there. The response to
 * the forward may still arrive. Then nobody waits for the call any more, but it stays in the queue until its turn or its deadline, and may
 * leave without an event. Such a call counts as answered. If the client sends the request again, it joins this call and does wait.
 */
import { gracefulDeactivation } from '../specs/actor-lifecycle/graceful-deactivation.js';
import { actorOf, localKey } from '../shared/event-keys.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type CountingInvariant } from '../../src/core/invariant.js';

/** Calls whose forward timed out. */
interface ReturnedCalls {
  /** May wait for the actor on this node. */
  readonly open: Set<string>;
  /** The response arrived later, but the call may still be in the queue. */
  readonly answered: Set<string>;
}

interface Deactivation {
  /** Number of calls that waited at the start. */
  readonly waiting: number;
  /** Calls served or answered since, and those answered before. */
  readonly settled: Set<string>;
  /** Set when the deactivation ended with too few settled calls. Later events of the same moment may still settle some. */
  violation: ViolationDetails | undefined;
}

const leaveQueue = ({ open, answered }: ReturnedCalls, request: string): void => {
  open.delete(request);
  answered.delete(request);
};

export const gracefulWithoutTickets: CountingInvariant<EventBody> = {
  ...gracefulDeactivation,
  eventTypes: [
    'deactivate.start',
    'deactivate.done',
    'activate.drop',
    'activate.fail',
    'invoke.start',
    'invoke.end',
    'request.duplicate',
    'request.answer',
    'forward',
    'forward.fail',
    'operation.resume',
  ],
  start() {
    const deactivations = new Map<string, Deactivation>();
    const running = new Map<string, { readonly request: string; readonly event: number }>();
    /** The latest call that was answered with `shutting-down`. A node that runs out of time also answers the one that still has its turn. */
    const abandoned = new Map<string, string>();
    /** An unfinished operation that had the last turn, which lasts until its trial has ended. Nobody need wait for its result. */
    const resuming = new Map<string, string>();
    /** These wait for another node, and not for the actor on this one. */
    const forwarded = new Set<string>();
    const returned = new Map<string, ReturnedCalls>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        const actor = actorOf(body);
        if (actor === undefined) return undefined;
        const key = localKey(event, actor);
        const deactivation = deactivations.get(key);
        const calls = returned.getOrInsertComputed(key, (): ReturnedCalls => ({ open: new Set(), answered: new Set() }));
        if (deactivation?.violation !== undefined && deactivation.violation.atMicros < event.at) {
          deactivations.delete(key);
          if (deactivation.settled.size < deactivation.waiting) return deactivation.violation;
        }
        switch (body.type) {
          case 'operation.resume':
            return void resuming.set(key, body.request);
          case 'invoke.start':
            if (resuming.get(key) !== body.request) resuming.delete(key);
            running.set(key, { request: body.request, event: event.index });
            return undefined;
          case 'invoke.end':
            if (running.get(key)?.request === body.request) running.delete(key);
            deactivation?.settled.add(body.request);
            // A call that ended only because its activation ended is dispatched again.
            if (body.outcome !== 'ended') leaveQueue(calls, body.request);
            return undefined;
          case 'request.duplicate':
            if (body.how === 'joined') {
              calls.answered.delete(body.request);
              return undefined;
            }
            deactivation?.settled.add(body.request);
            leaveQueue(calls, body.request);
            return undefined;
          case 'request.answer':
            deactivation?.settled.add(body.request);
            if (calls.open.delete(body.request) && body.outcome === 'ok') calls.answered.add(body.request);
            if (!forwarded.delete(`${key} ${body.request}`) && body.outcome === 'shutting-down') abandoned.set(key, body.request);
            return undefined;
          case 'forward':
            forwarded.add(`${key} ${body.request}`);
            leaveQueue(calls, body.request);
            return undefined;
          case 'forward.fail':
            forwarded.delete(`${key} ${body.request}`);
            if (body.why === 'timeout') calls.open.add(body.request);
            return undefined;
          case 'deactivate.start': {
            const last = resuming.get(key) ?? (body.reason === 'shutdown' ? abandoned.get(key) : undefined);
            const settled = new Set([...calls.answered, ...(last === undefined ? [] : [last])]);
            abandoned.delete(key);
            resuming.delete(key);
            return void deactivations.set(key, { waiting: body.pending, settled, violation: undefined });
          }
          case 'activate.fail':
            calls.answered.clear();
            return undefined;
          case 'activate.drop':
            deactivations.delete(key);
            running.delete(key);
            resuming.delete(key);
            calls.answered.clear();
            return undefined;
          case 'deactivate.done': {
            calls.answered.clear();
            this.comparisons++;
            const call = running.get(key);
            if (call !== undefined) {
              return violationAt(
                event,
                `the deactivation of ${body.actor} ends after its running call`,
                `${call.request} is still running`,
                undefined,
                [call.event],
              );
            }
            if (deactivation === undefined || deactivation.settled.size >= deactivation.waiting) {
              deactivations.delete(key);
              return undefined;
            }
            deactivation.violation = violationAt(
              event,
              `all calls that waited for ${body.actor} (${deactivation.waiting}) are served or rejected before its deactivation ends`,
              `it ends after ${deactivation.settled.size} of them`,
            );
            return undefined;
          }
          default:
            return undefined;
        }
      },
      finish() {
        return [...deactivations.values()].find(({ violation, settled, waiting }) => violation !== undefined && settled.size < waiting)
          ?.violation;
      },
    };
  },
};
