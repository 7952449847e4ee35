/** Follows each call between actors to the commit in which it changes the called actor. */
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';

export const CALL_EFFECT_TYPES = ['call.start', 'commit.start', 'commit.done'] as const;

export class CallEffects<Call> {
  /** By the called actor and the request. */
  readonly #sent = new Map<string, Call>();
  /** By that actor and the commit. */
  readonly #committing = new Map<string, Call>();

  send({ target, request }: Extract<EventBody, { readonly type: 'call.start' }>, call: Call): void {
    this.#sent.set(`${target} ${request}`, call);
  }

  /** Returns the call that takes effect with this event. */
  observe(body: EventBody): Call | undefined {
    if (body.type === 'commit.start' && !body.isRead) {
      const call = this.#sent.get(`${body.actor} ${body.request}`);
      if (call !== undefined) this.#committing.set(`${body.actor} ${body.commit}`, call);
    }
    return body.type === 'commit.done' ? this.#committing.get(`${body.actor} ${body.commit}`) : undefined;
  }
}
