/**
 * Some of an answer follows from its request alone: its form, and values that no other operation changes. The client judges that when it
 * records the answer, because only the scenario knows what it asked for.
 */
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

export const answersFitRequests: CountingInvariant<EventBody> = {
  id: 'answers-fit-requests',
  statement: 'A successful response has the form that its operation promises, and contradicts nothing that the request said.',
  kind: 'always',
  eventTypes: ['op.ok'],
  start: () => ({
    comparisons: 0,
    observe(event) {
      const body = bodyOf(event);
      if (body.type === 'op.ok') this.comparisons++;
      if (body.type !== 'op.ok' || body.flaw === undefined) return undefined;
      return violationAt(event, `the response to ${body.op} fits its request`, body.flaw);
    },
  }),
};
