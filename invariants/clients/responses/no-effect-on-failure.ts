/**
 * An operation that is reported as failed has left no mark and never will. If it may still take effect, its outcome must be reported as
 * unknown.
 */
import type { TraceEvent } from '../../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type Checker, type Invariant } from '../../../src/core/invariant.js';

class NoEffectOnFailureChecker implements Checker {
  comparisons = 0;
  readonly #failed = new Map<string, { readonly code: string; readonly event: number }>();
  /** The target on which the mark of each operation was read first. */
  readonly #seen = new Map<string, { readonly target: string; readonly event: number }>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    if (body.type === 'op.fail') {
      this.#failed.set(body.op, { code: body.code, event: event.index });
      const seen = this.#seen.get(body.op);
      if (this.#seen.size > 0) this.comparisons++;
      return seen === undefined ? undefined : this.#violation(event, body.op, body.code, seen.target, seen.event);
    }
    if (body.type !== 'op.ok' || body.shows === undefined) return undefined;
    const { target, marks } = body.shows;
    if (this.#failed.size > 0) this.comparisons++;
    for (const op of marks) {
      if (!this.#seen.has(op)) this.#seen.set(op, { target, event: event.index });
      const failed = this.#failed.get(op);
      if (failed !== undefined) return this.#violation(event, op, failed.code, target, failed.event);
    }
    return undefined;
  }

  #violation(event: TraceEvent, op: string, code: string, target: string, other: number): ViolationDetails {
    return violationAt(event, `${op} failed with ${code}, so it has no effect`, `${target} shows its mark`, undefined, [other]);
  }
}

export const noEffectOnFailure: Invariant<EventBody> = {
  id: 'no-effect-on-failure',
  statement:
    'An operation that is reported as failed has no effect and never will. If that is not certain, the outcome is reported as unknown.',
  kind: 'always',
  eventTypes: ['op.fail', 'op.ok'],
  start: () => new NoEffectOnFailureChecker(),
};
