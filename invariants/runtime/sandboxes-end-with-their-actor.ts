/**
 * When a node has stopped an actor, another one may start it. A sandbox that still runs here would go on beside the new one: after a teleport, the
 * actor would exist twice.
 */
import { localKey } from '../shared/event-keys.js';
import { bodyOf, type EventBody, type SandboxState } from '../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../src/core/invariant.js';

interface Held {
  readonly actor: string;
  readonly state: SandboxState;
  readonly event: number;
}

export const sandboxesEndWithTheirActor: CountingInvariant<EventBody> = {
  id: 'sandboxes-end-with-their-actor',
  statement: 'A sandbox ends before its actor is deactivated, even for a teleport, unless the deactivation hook fails.',
  kind: 'always',
  eventTypes: ['sandbox.change', 'deactivate.done'],
  start() {
    const slots = new Map<string, Held>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        if (body.type === 'sandbox.change') {
          const key = localKey(event, body.slot);
          if (body.actor !== null && body.to === 'stopped') this.comparisons++;
          if (body.actor === null || body.to === 'stopped') slots.delete(key);
          else slots.set(key, { actor: body.actor, state: body.to, event: event.index });
          return undefined;
        }
        // A hook that failed says that the end took too long. The sandbox can no longer change anything that counts.
        if (body.type !== 'deactivate.done' || body.outcome === 'failed') return undefined;
        const prefix = localKey(event);
        for (const [key, { actor, state, event: witness }] of slots) {
          if (actor !== body.actor || !key.startsWith(prefix)) continue;
          return violationAt(
            event,
            `${event.node} ends the sandbox of ${actor} before it has stopped the actor`,
            `it is ${state}`,
            undefined,
            [witness],
          );
        }
        return undefined;
      },
    };
  },
};
