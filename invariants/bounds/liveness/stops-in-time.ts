/**
 * A node stops by itself when it is asked to. Service managers wait for a bounded time and then kill the process. A process that was paused
 * in this time is excused.
 */
import { type CountingInvariant, violationAt } from '../../../src/core/invariant.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { Truth, TRUTH_TYPES } from '../../shared/truth.js';

/** The reason with which the simulated machine kills a node that is still running at the bound. */
const OVERDUE = 'did not stop within its bound';

export const stopsInTime: CountingInvariant<EventBody> = {
  id: 'stops-in-time',
  statement: 'A node shuts down by itself after a stop request, whatever it is doing at that time.',
  kind: 'always',
  eventTypes: TRUTH_TYPES,
  start() {
    const truth = new Truth();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        const { node } = event;
        const stop = truth.stopOf(event);
        truth.observe(event);
        const isOverdue = body.type === 'kill' && body.reason === OVERDUE;
        if ((body.type !== 'exit' && !isOverdue) || stop === undefined || truth.untilMicros(['pause'], node) >= stop.at) return undefined;
        this.comparisons++;
        const expected = `${node} stops by itself, because it got a stop request and was not paused`;
        return isOverdue ? violationAt(event, expected, `it ${OVERDUE} and was killed`, undefined, [stop.index]) : undefined;
      },
    };
  },
};
