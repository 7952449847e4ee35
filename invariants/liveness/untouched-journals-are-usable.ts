/**
 * A node continues without its log or checkpoints if it cannot use them. So a log that refuses every entry only costs time, and breaks no
 * other invariant. Before the first fault of a run there is no reason for that.
 */
import { FaultFreeTime, FAULT_FREE_TYPES } from '../bookkeeping/fault-free-time.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { violationAt, type Invariant } from '../../src/core/invariant.js';

export const untouchedJournalsAreUsable: Invariant<EventBody> = {
  id: 'untouched-journals-are-usable',
  statement: 'A node can use its log and its checkpoints as long as there was no fault.',
  kind: 'always',
  eventTypes: [...FAULT_FREE_TYPES, 'journal.unusable'],
  start() {
    const faultFree = new FaultFreeTime();
    return {
      observe(event) {
        faultFree.observe(event);
        const body = bodyOf(event);
        if (body.type !== 'journal.unusable' || faultFree.hadFault) return undefined;
        return violationAt(
          event,
          `${event.node} can use its ${body.what}, because there was no fault so far`,
          `it fails with ${body.code}`,
        );
      },
    };
  },
};
