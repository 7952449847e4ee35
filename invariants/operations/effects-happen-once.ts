/**
 * A call of an operation gets a new id only if no earlier copy can take effect. `exactly-once` compares the commits under one id, and this
 * compares those under all ids of a call.
 */
import { type Checker, type Invariant, violationAt, type ViolationDetails } from '../../src/core/invariant.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { CALL_EFFECT_TYPES, CallEffects } from '../bookkeeping/call-effects.js';

/** The id of a call ends with `/` and its number. A new id adds `.` and a count. */
const NEW_ID = /(?<=\/\d+)\.\d+$/;

interface Copy {
  readonly call: string;
  readonly request: string;
}

class OnceChecker implements Checker {
  comparisons = 0;
  readonly #copies = new CallEffects<Copy>();
  /** The first effect of each call. */
  readonly #effects = new Map<string, { readonly request: string; readonly index: number }>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    if (body.type === 'call.start') {
      const { target, request } = body;
      this.#copies.send(body, { call: `${request.replace(NEW_ID, '')} to ${target}`, request });
    }
    const copy = this.#copies.observe(body);
    if (copy === undefined) return undefined;
    const first = this.#effects.get(copy.call) ?? { request: copy.request, index: event.index };
    this.#effects.set(copy.call, first);
    if (NEW_ID.test(first.request) || NEW_ID.test(copy.request)) this.comparisons++;
    if (first.request === copy.request) return undefined;
    const seen = `it takes effect as ${first.request} and as ${copy.request}`;
    return violationAt(event, `the call ${copy.call} takes effect once`, seen, undefined, [first.index]);
  }
}

export const effectsHappenOnce: Invariant<EventBody> = {
  id: 'effects-happen-once',
  statement: 'A call from one actor to another takes effect at most once, even if a later run of the caller gives it a new id.',
  kind: 'always',
  spec: 'KelpieOperations!EffectOnce',
  eventTypes: CALL_EFFECT_TYPES,
  start: () => new OnceChecker(),
};
