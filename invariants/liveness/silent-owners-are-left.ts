/** After a few forwards without a response, a call is looked up again in the registry, or fails. */
import { type CountingInvariant, violationAt } from '../../src/core/invariant.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { limits } from '../../src/kelpie/tuning.js';
import { getOrInsert } from '../bookkeeping/event-keys.js';
import { PerProcess } from '../bookkeeping/processes.js';

export const silentOwnersAreLeft: CountingInvariant<EventBody> = {
  id: 'silent-owners-are-left',
  statement: 'A call is not sent forever to a node that does not respond: it is looked up again in the registry, or it fails.',
  kind: 'always',
  eventTypes: ['request.accept', 'forward.fail'],
  start() {
    /** How often a process has accepted each call, and how often each other node has left it without a response. */
    const calls = new PerProcess(() => new Map<string, { accepted: number; readonly unanswered: Map<string, number> }>());
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        if (body.type === 'request.accept')
          getOrInsert(calls.of(event), body.request, () => ({ accepted: 0, unanswered: new Map() })).accepted++;
        if (body.type !== 'forward.fail' || body.why !== 'timeout') return undefined;
        const call = calls.of(event).get(body.request);
        if (call === undefined) return undefined;
        const times = (call.unanswered.get(body.to) ?? 0) + 1;
        call.unanswered.set(body.to, times);
        const most = limits.FORWARDS_MAX * call.accepted;
        this.comparisons++;
        if (times <= most) return undefined;
        const expected = `${event.node} forwards ${body.request} at most ${most} times to a node that does not respond`;
        return violationAt(event, expected, `${body.to} failed to respond ${times} times`);
      },
    };
  },
};
