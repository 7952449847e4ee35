/**
 * Grace and skew matter only when a clock is wrong by nearly that much while a lease ends. So a holder that serves too long rarely meets its
 * successor. Each answer from memory says how long the holder would still serve, and the events say how long it has.
 */
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { NodeSettings, SETTINGS_TYPES } from '../bookkeeping/node-settings.js';
import { type CountingChecker, type Invariant, violationAt } from '../../src/core/invariant.js';

function checker(): CountingChecker {
  const nodes = new NodeSettings();
  return {
    comparisons: 0,
    observe(event) {
      const body = bodyOf(event);
      if (body.type === 'activate.load' || body.type === 'lease.renew') return nodes.begin(event, `${body.actor} ${body.token}`);
      if (body.type !== 'invoke.end') return nodes.observe(event);
      if (body.leftMicros === undefined) return undefined;
      const termMicros = nodes.of(event, 'leaseMicros') - nodes.of(event, 'leaseGraceMicros') - nodes.of(event, 'leaseSkewMicros');
      const { leftMicros } = body;
      this.comparisons++;
      const servesTooLong = leftMicros > termMicros;
      const renewed = nodes.begun(event, `${body.actor} ${body.token}`);
      const bound = { setting: 'leaseMicros', value: termMicros };
      if (!servesTooLong) return nodes.atMost(renewed, event, `serves ${body.actor} without a renewal`, bound);
      const expected = `${event.node} serves ${body.actor} for at most ${termMicros} us after a renewal`;
      return violationAt(event, expected, `it ignores leaseGraceMicros or leaseSkewMicros: it has ${leftMicros} us left`);
    },
  };
}

export const leaseMarginsAreKept: Invariant<EventBody> = {
  id: 'lease-margins-are-kept',
  statement: 'A holder serves, and plans to serve, for no longer than its lease, less the grace period and the allowed skew.',
  kind: 'always',
  eventTypes: [...SETTINGS_TYPES, 'activate.load', 'lease.renew', 'invoke.end'],
  start: checker,
};
