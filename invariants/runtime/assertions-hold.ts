/** The runtime states what must hold around its own steps. A failed assertion is an event and throws nothing, so no `catch` can hide it. */
import { type CountingInvariant, violationAt } from '../../src/core/invariant.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';

export const assertionsHold: CountingInvariant<EventBody> = {
  id: 'assertions-hold',
  statement: 'Every assertion holds that the runtime makes around its own steps.',
  kind: 'always',
  // An assertion that holds has no event, so steps that have passed some are counted instead.
  eventTypes: ['assertion.fail', 'node.register', 'wal.recover', 'checkpoint.save'],
  start: () => ({
    comparisons: 0,
    observe(event) {
      this.comparisons++;
      const body = bodyOf(event);
      if (body.type !== 'assertion.fail') return undefined;
      const seen = `this assertion fails${body.actor === null ? '' : ` for ${body.actor}`}`;
      return { ...violationAt(event, body.statement, seen), finding: body.statement };
    },
  }),
};
