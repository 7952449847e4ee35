/**
 * Grace and skew matter only when a clock is wrong by nearly that much while a lease ends. So a holder that serves too long rarely meets its
 * successor. Each answer from memory says how long the holder would still serve.
 */
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { NodeSettings, SETTINGS_TYPES } from '../bookkeeping/node-settings.js';
import { DISTURBANCES, whileUndisturbed } from '../bookkeeping/undisturbed.js';
import { type Checker, type Invariant, violationAt } from '../../src/core/invariant.js';

function checker(): Checker {
  const nodes = new NodeSettings();
  return {
    observe(event) {
      const body = bodyOf(event);
      if (body.type !== 'invoke.end') return nodes.observe(event);
      const termMicros = nodes.of(event, 'leaseMicros') - nodes.of(event, 'leaseGraceMicros') - nodes.of(event, 'leaseSkewMicros');
      const { leftMicros = 0 } = body;
      const servesTooLong = leftMicros > termMicros;
      if (!servesTooLong) return undefined;
      const expected = `${event.node} serves ${body.actor} for at most ${termMicros} us after a renewal`;
      return violationAt(event, expected, `it ignores leaseGraceMicros or leaseSkewMicros: it has ${leftMicros} us left`);
    },
  };
}

export const leaseMarginsAreKept: Invariant<EventBody> = {
  id: 'lease-margins-are-kept',
  statement: 'Before the first fault, a holder plans to serve for no longer than its lease, less the grace period and the allowed skew.',
  kind: 'always',
  eventTypes: [...DISTURBANCES, ...SETTINGS_TYPES, 'invoke.end'],
  start: (_, messageMicros) => whileUndisturbed(messageMicros, checker),
};
