/**
 * A call of an operation gets a new id only if no earlier copy can take effect. `exactly-once` compares the commits under one id, and this
 * compares those under all ids of a call. The id of a request that has ended is forgotten in skipped days, and then names a new operation.
 * `exactly-once` judges whether that has happened too early.
 */
import { type Checker, type Invariant, violationAt, type ViolationDetails } from '../../../src/core/invariant.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { CALL_EFFECT_TYPES, CallEffects } from '../../shared/call-effects.js';
import { localKey } from '../../shared/event-keys.js';

/** The id of a call ends with `/` and its number. A new id adds `.` and a count. */
const NEW_ID = /(?<=\/\d+)\.\d+$/;

interface Copy {
  readonly call: string;
  readonly request: string;
  /** The actor and the request that have made it. */
  readonly operation: string | undefined;
}

class OnceChecker implements Checker {
  comparisons = 0;
  readonly #copies = new CallEffects<Copy>();
  /** The first effect of each call. */
  readonly #effects = new Map<string, Copy & { readonly index: number }>();
  /** By process and actor. */
  readonly #running = new Map<string, string>();
  readonly #ended = new Set<string | undefined>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    this.#follow(event, body);
    const copy = this.#copies.observe(body);
    if (copy === undefined) return undefined;
    const first = this.#effects.get(copy.call) ?? { ...copy, index: event.index };
    this.#effects.set(copy.call, first);
    if (NEW_ID.test(first.request) || NEW_ID.test(copy.request)) this.comparisons++;
    if (first.request === copy.request) return undefined;
    const seen = `it takes effect as ${first.request} and as ${copy.request}`;
    return violationAt(event, `the call ${copy.call} takes effect once`, seen, undefined, [first.index]);
  }

  #follow(event: TraceEvent, body: EventBody): void {
    switch (body.type) {
      case 'invoke.start':
        this.#running.set(localKey(event, body.actor), `${body.actor} ${body.request}`);
        return void this.#ended.delete(`${body.actor} ${body.request}`);
      case 'operation.interrupt':
      case 'operation.stall':
        return void this.#ended.delete(`${body.actor} ${body.request}`);
      case 'invoke.end':
        if (body.outcome === 'ok' || body.isThrown === true) this.#ended.add(`${body.actor} ${body.request}`);
        return;
      case 'call.start': {
        const { actor, target, request } = body;
        const operation = this.#running.get(localKey(event, actor));
        return this.#copies.send(body, { call: `${request.replace(NEW_ID, '')} to ${target}`, request, operation });
      }
      case 'skip':
        for (const [call, { operation }] of this.#effects) if (this.#ended.has(operation)) this.#effects.delete(call);
        return;
      default:
    }
  }
}

export const effectsHappenOnce: Invariant<EventBody> = {
  id: 'effects-happen-once',
  statement: 'A call from one actor to another takes effect at most once, even if a later run of the caller gives it a new id.',
  kind: 'always',
  spec: 'KelpieOperations!EffectOnce',
  eventTypes: [...CALL_EFFECT_TYPES, 'invoke.start', 'invoke.end', 'operation.interrupt', 'operation.stall', 'skip'],
  start: () => new OnceChecker(),
};
