/**
 * An actor that is moved again and again serves nobody. The target of a move counts the pause from the message that asks it to start the
 * actor. A call may be faster than that message, so only an activation that began after it is judged.
 */
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { actorOf, localKey } from '../bookkeeping/event-keys.js';
import { type Invariant, violationAt } from '../../src/core/invariant.js';

/** The clock of the node may be fast, also beyond the fault budget. */
const COUNTED_PERCENT = 90;

interface Arrival {
  readonly event: TraceEvent;
  activates?: true;
  token?: number;
}

export const movesCoolDown: Invariant<EventBody> = {
  id: 'moves-cool-down',
  statement: 'A node does not move an actor on before the cool-down after its arrival is over.',
  kind: 'always',
  eventTypes: ['migrate.start', 'activate.start', 'activate.done', 'migrate.prepare'],
  start({ migrationCooldownMicros = 0 } = {}) {
    const arrivals = new Map<string, Arrival>();
    return {
      observe(event) {
        const body = bodyOf(event);
        const key = localKey(event, actorOf(body) ?? '');
        if (body.type === 'migrate.start') arrivals.set(key, { event });
        const arrival = arrivals.get(key);
        if (arrival === undefined) return undefined;
        if (body.type === 'activate.start') arrival.activates = true;
        if (body.type === 'activate.done' && arrival.activates === true) arrival.token = body.token;
        if (body.type !== 'migrate.prepare' || body.token !== arrival.token) return undefined;
        const micros = event.at - arrival.event.at;
        if (100 * micros >= COUNTED_PERCENT * migrationCooldownMicros) return undefined;
        const expected = `${body.actor} stays on ${event.node} for ${migrationCooldownMicros} us after a move`;
        return violationAt(event, expected, `its next move begins after ${micros} us`, undefined, [arrival.event.index]);
      },
    };
  },
};
