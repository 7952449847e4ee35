/** A call that is suspected gets an error which says that it has cost a node. That must be true. */
import { type Invariant, violationAt } from '../../src/core/invariant.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';

export const noBlameForOutages: Invariant<EventBody> = {
  id: 'no-blame-for-outages',
  statement: 'No call is rejected for the loss of a node if only the database has failed.',
  kind: 'always',
  eventTypes: ['fault', 'kill', 'crash', 'pause', 'invoke.suspected'],
  start() {
    let outageEvent: number | undefined;
    let mayHaveLostNode = false;
    return {
      observe(event) {
        const body = bodyOf(event);
        const isOutage = body.type === 'fault' && body.fault === 'database/outage';
        if (isOutage) outageEvent = event.index;
        // Any other fault may cut one node off, which the others cannot tell from its loss.
        mayHaveLostNode ||= !isOutage && body.type !== 'invoke.suspected';
        if (body.type !== 'invoke.suspected' || outageEvent === undefined || mayHaveLostNode) return undefined;
        return violationAt(
          event,
          `the call ${body.request} of ${body.actor} starts again`,
          'it is blamed for a lost node, although all nodes are up',
          undefined,
          [outageEvent],
        );
      },
    };
  },
};
