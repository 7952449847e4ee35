/** A node starts invocations only under a valid lease: no other node has judged the lease expired since its last renewal. */
import { LEASE_TERM_TYPES, LeaseTermTracker } from '../../shared/lease-terms.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

export const leaseValidityIfActive: CountingInvariant<EventBody> = {
  id: 'lease-validity-if-active',
  statement: 'A node serves an actor only while its lease is valid: when another node judges the lease expired, the holder has stopped.',
  kind: 'always',
  spec: 'KelpieSingleActivation!LeaseValidityIfActive',
  eventTypes: LEASE_TERM_TYPES,
  start() {
    const terms = new LeaseTermTracker();
    return {
      comparisons: 0,
      observe(event) {
        const judged = terms.observe(event)?.judged;
        const body = bodyOf(event);
        if (judged !== undefined) this.comparisons++;
        if (judged === undefined || body.type !== 'invoke.start') return undefined;
        return violationAt(
          event,
          `no node serves ${body.actor} under token ${body.token} after ${judged.node} judged its lease expired at ${judged.at} us`,
          `${event.node} starts ${body.operation} under it`,
          [event.node, judged.node],
          [judged.index],
        );
      },
    };
  },
};
