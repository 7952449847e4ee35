/**
 * The state and the keys of an actor are committed together. Some actors count their changes in both and return the two counts in one
 * response. `stateSequence` and `keysSequence` differ if one was saved without the other.
 */
import type { TraceValue } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type Checker, type Invariant } from '../../../src/core/invariant.js';

/** The part of a result with both counts. */
export type Sequences = { readonly stateSequence: number; readonly keysSequence: number };

const showsSequences = (result: TraceValue): result is TraceValue & Sequences =>
  typeof result === 'object' && result !== null && 'stateSequence' in result && 'keysSequence' in result;

class StateConsistencyChecker implements Checker {
  comparisons = 0;

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    if (body.type !== 'op.ok' || !showsSequences(body.result)) return undefined;
    const { stateSequence, keysSequence } = body.result;
    this.comparisons++;
    if (stateSequence === keysSequence) return undefined;
    return violationAt(
      event,
      `${body.op} returns the same number of changes for state and keys`,
      `it returns ${stateSequence} for the state and ${keysSequence} for the keys`,
    );
  }
}

export const stateConsistency: Invariant<EventBody> = {
  id: 'state-consistency',
  statement: 'The state and the keys in one response of an actor come from the same commits.',
  kind: 'always',
  spec: 'KelpieActorState!StateConsistency',
  eventTypes: ['op.ok'],
  start: () => new StateConsistencyChecker(),
};
