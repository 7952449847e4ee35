/**
 * An active, idle actor starts a waiting call soon. Time does not count while another call runs, or while the process is paused or dead.
 */
import type { Micros } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { actorOf, localKey } from '../bookkeeping/event-keys.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { violationAt, type Invariant } from '../../src/core/invariant.js';

interface Actor {
  active: boolean;
  running: string | undefined;
  /** Waiting calls. `since`: from when the actor could have started the call. */
  readonly waiting: Map<string, { event: TraceEvent; since: Micros | undefined }>;
}

/** Longer than the slowest store needs to look up an earlier outcome of the request. */
const START_MICROS_MAX: Micros = 10_000_000;

export const noLostWakeUp: Invariant<EventBody> = {
  id: 'no-lost-wake-up',
  statement: 'An active, idle actor starts a waiting call soon: no wake-up is lost.',
  kind: 'always',
  eventTypes: [
    'activate.done',
    'activate.drop',
    'deactivate.start',
    'invoke.start',
    'invoke.end',
    'request.accept',
    'request.duplicate',
    'request.answer',
    'forward',
    'pause',
    'resume',
    'kill',
    'exit',
    'lease.renew',
  ],
  start() {
    const incarnations = new Map<string, Map<string, Actor>>();
    return {
      observe(event) {
        const body = bodyOf(event);
        const incarnation = localKey(event);
        let actors = incarnations.get(incarnation);
        if (actors === undefined) {
          actors = new Map();
          incarnations.set(incarnation, actors);
        }
        switch (body.type) {
          case 'pause':
          case 'kill':
          case 'exit':
            // The time starts again when the process resumes.
            for (const { waiting } of actors.values()) for (const call of waiting.values()) call.since = undefined;
            return undefined;
          case 'resume':
            for (const { active, running, waiting } of actors.values()) {
              for (const call of waiting.values()) call.since = active && running === undefined ? event.at : undefined;
            }
            return undefined;
          default:
            break;
        }
        const name = actorOf(body);
        if (name === undefined) return undefined;
        let actor = actors.get(name);
        if (actor === undefined) {
          actor = { active: false, running: undefined, waiting: new Map() };
          actors.set(name, actor);
        }
        const restart = (since: Micros | undefined): void => {
          for (const call of actor.waiting.values()) call.since = since;
        };
        switch (body.type) {
          case 'activate.done':
            actor.active = true;
            actor.running = undefined;
            restart(event.at);
            return undefined;
          case 'activate.drop':
          case 'deactivate.start':
            actor.active = false;
            actor.running = undefined;
            restart(undefined);
            return undefined;
          case 'invoke.start':
            actor.running = body.request;
            actor.waiting.delete(body.request);
            restart(undefined);
            return undefined;
          case 'invoke.end':
            if (actor.running === body.request) actor.running = undefined;
            if (actor.active) restart(event.at);
            return undefined;
          case 'request.accept':
            actor.waiting.set(body.request, { event, since: actor.active && actor.running === undefined ? event.at : undefined });
            return undefined;
          case 'request.duplicate':
          case 'request.answer':
          case 'forward':
            actor.waiting.delete(body.request);
            return undefined;
          case 'lease.renew': {
            // A running process emits this event regularly, so it serves as a clock here.
            for (const [request, { event: accepted, since }] of actor.waiting) {
              if (since === undefined || event.at - since <= START_MICROS_MAX) continue;
              return violationAt(
                accepted,
                `${name} starts ${request}, because it is active and idle on ${event.node} since ${since} us`,
                `it has not done so by ${event.at} us`,
              );
            }
            return undefined;
          }
          default:
            return undefined;
        }
      },
    };
  },
};
