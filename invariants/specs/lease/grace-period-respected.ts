/** In true time, at least the grace period passes between the last invocation under a lease and the first judgement that it has expired. */
import { LEASE_TERM_TYPES, LeaseTermTracker } from '../../shared/lease-terms.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

export const gracePeriodRespected: CountingInvariant<EventBody> = {
  id: 'grace-period-respected',
  statement: 'A holder starts its last invocation at least the grace period before another node judges its lease expired.',
  kind: 'always',
  spec: 'KelpieLease!GracePeriodRespected',
  eventTypes: LEASE_TERM_TYPES,
  start() {
    const terms = new LeaseTermTracker();
    return {
      comparisons: 0,
      observe(event) {
        const term = terms.observe(event);
        const body = bodyOf(event);
        if (body.type !== 'lease.judge-expired' || term?.judged !== event || term.started === undefined) return undefined;
        const { graceMicros = 0 } = body;
        const betweenMicros = event.at - term.started.at;
        this.comparisons++;
        if (betweenMicros >= graceMicros) return undefined;
        return violationAt(
          event,
          `the last invocation under the lease of ${body.actor} (token ${body.token}) starts at least ${graceMicros} us before the lease is judged expired`,
          `${term.started.node} started one ${betweenMicros} us before ${event.node} judged it expired`,
          [term.started.node, event.node],
          [term.started.index],
        );
      },
    };
  },
};
