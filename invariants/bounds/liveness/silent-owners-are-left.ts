/** After a few forwards without a response, a call is looked up again in the registry, or fails. */
import { type CountingInvariant, violationAt } from '../../../src/core/invariant.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { limits } from '../../../src/kelpie/tuning.js';
import { ACCEPTED_TYPES, AcceptedCalls } from '../../shared/tickets.js';

export const silentOwnersAreLeft: CountingInvariant<EventBody> = {
  id: 'silent-owners-are-left',
  statement: 'A call is not sent forever to a node that does not respond: it is looked up again in the registry, or it fails.',
  kind: 'always',
  eventTypes: ACCEPTED_TYPES,
  start() {
    const calls = new AcceptedCalls();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        const call = calls.observe(event);
        if (call === undefined || body.type !== 'forward.fail' || body.why !== 'timeout') return undefined;
        const times = call.failedForwards.filter(({ to, why }) => to === body.to && why === 'timeout').length;
        const most = limits.FORWARDS_MAX;
        this.comparisons++;
        if (times <= most) return undefined;
        const expected = `${event.node} forwards ${body.request} at most ${most} times to a node that does not respond`;
        return violationAt(event, expected, `${body.to} failed to respond ${times} times`);
      },
    };
  },
};
