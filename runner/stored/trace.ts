/** The lines of a stored trace. */
import { faults } from '../../faults/index.js';
import { impactOf } from '../../src/core/fault-impact.js';
import { type Fields, fieldsOf, ofObject } from './fields.js';

/** Up to 0.11.0, the beginning of a fault had no details. */
function withImpact(event: Fields): Fields {
  const { type, action, fault: id } = fieldsOf(event['body']);
  const fault = type === 'fault' && action === 'begins' ? faults.find((one) => one.id === id) : undefined;
  return fault === undefined ? event : { details: impactOf(fault), ...event };
}

/** 0.1.0 called the incarnation `life`, and up to 0.10.0 an event had both names. */
export const upgradedEvent = ofObject(({ life, ...event }) => withImpact({ incarnation: life, ...event }));
