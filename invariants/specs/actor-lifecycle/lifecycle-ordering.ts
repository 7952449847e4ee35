/** An actor runs one invocation at a time, and only while it is active. */
import { localKey } from '../../shared/event-keys.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

interface Activation {
  phase: 'loading' | 'active' | 'inactive';
  running: string | undefined;
  /** Index of the event that began this state. */
  event: number;
}

export const lifecycleOrdering: CountingInvariant<EventBody> = {
  id: 'lifecycle-ordering',
  statement: 'An actor serves one call at a time, and only between the end of its activation and the end of its deactivation.',
  kind: 'always',
  spec: 'KelpieActorLifecycle!LifecycleOrdering',
  eventTypes: ['activate.load', 'activate.done', 'activate.drop', 'deactivate.done', 'invoke.start', 'invoke.end'],
  start() {
    const activations = new Map<string, Activation>();
    /** The activation that each running request is in. */
    const running = new Map<string, Activation>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        switch (body.type) {
          case 'activate.load':
            activations.set(localKey(event, body.actor, body.token), {
              phase: 'loading',
              running: undefined,
              event: event.index,
            });
            return undefined;
          case 'activate.done': {
            const activation = activations.get(localKey(event, body.actor, body.token));
            this.comparisons++;
            if (activation?.phase === 'loading') {
              activation.phase = 'active';
              return undefined;
            }
            return violationAt(event, `${body.actor} is loading before it becomes active`, `it was ${activation?.phase ?? 'never loaded'}`);
          }
          case 'activate.drop':
          case 'deactivate.done': {
            const activation = activations.get(localKey(event, body.actor, body.token));
            if (activation !== undefined) Object.assign(activation, { phase: 'inactive', event: event.index });
            return undefined;
          }
          case 'invoke.start': {
            const { actor, token, request } = body;
            const activation = activations.getOrInsertComputed(
              localKey(event, actor, token),
              (): Activation => ({ phase: 'inactive', running: undefined, event: -1 }),
            );
            const other = activation.running !== undefined && activation.running !== request ? activation.running : undefined;
            this.comparisons++;
            if (activation.phase === 'active' && other === undefined) {
              activation.running = request;
              activation.event = event.index;
              running.set(localKey(event, actor, request), activation);
              return undefined;
            }
            const state = other === undefined ? activation.phase : `serving ${other}`;
            return violationAt(
              event,
              `${actor} serves ${request} while it is active and serves no other call`,
              `it is ${state} (token ${token})`,
              undefined,
              [activation.event],
            );
          }
          case 'invoke.end': {
            const activation = running.get(localKey(event, body.actor, body.request));
            if (activation?.running === body.request) activation.running = undefined;
            return undefined;
          }
          default:
            return undefined;
        }
      },
    };
  },
};
