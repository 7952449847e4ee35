/**
 * An actor is active only where the registry places it. A former holder may not know of its loss, but finds out within the length of a
 * lease.
 */
import type { Micros } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { incarnationOf, localKey } from '../bookkeeping/event-keys.js';
import { PLACEMENT_TYPES, PlacementTracker } from '../bookkeeping/placements.js';
import { endsIncarnation, TimeSinceHeal, TIME_SINCE_HEAL_TYPES } from '../bookkeeping/time-since-heal.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { violationAt, type Invariant } from '../../src/core/invariant.js';

interface Active {
  readonly actor: string;
  readonly token: number;
  readonly event: TraceEvent;
}

/** Longer than a lease and its renewal. */
const STOP_MICROS_MAX: Micros = 60_000_000;

export const placementAgreesWithActivation: Invariant<EventBody> = {
  id: 'placement-agrees-with-activation',
  statement: 'An actor is active only where the registry places it: some time after healing every former holder has stopped.',
  kind: 'eventually',
  eventTypes: [...PLACEMENT_TYPES, 'activate.done', 'activate.drop', 'deactivate.done', ...TIME_SINCE_HEAL_TYPES],
  start() {
    const placements = new PlacementTracker();
    const active = new Map<string, Active>();
    /** The newest grant of each actor, and the time of its event. */
    const grantedAt = new Map<string, { readonly token: number; readonly at: Micros; readonly node: string; readonly event: number }>();
    const sinceHeal = new TimeSinceHeal();
    return {
      observe(event) {
        const { actor = '', grant } = placements.observe(event) ?? {};
        if (grant !== undefined && grant.token > (grantedAt.get(actor)?.token ?? 0)) {
          grantedAt.set(actor, { token: grant.token, at: event.at, node: grant.node, event: event.index });
        }
        sinceHeal.observe(event);
        const body = bodyOf(event);
        if (endsIncarnation(body)) {
          for (const [key, one] of active) if (incarnationOf(one.event) === incarnationOf(event)) active.delete(key);
          return undefined;
        }
        switch (body.type) {
          case 'activate.done':
            active.set(localKey(event, body.actor), { actor: body.actor, token: body.token, event });
            return undefined;
          case 'activate.drop':
          case 'deactivate.done':
            active.delete(localKey(event, body.actor));
            return undefined;
          default:
            return undefined;
        }
      },
      finish() {
        if (!sinceHeal.ended) return 'unknown';
        for (const { actor, token, event } of active.values()) {
          const newest = grantedAt.get(actor);
          if (newest === undefined || newest.token <= token || sinceHeal.untilEnd(newest.at) < STOP_MICROS_MAX) continue;
          return violationAt(
            event,
            `${actor} is active only on ${newest.node}, which was granted token ${newest.token} at ${newest.at} us`,
            `it is still active on ${incarnationOf(event)} under token ${token}`,
            [event.node, newest.node],
            [newest.event],
          );
        }
        return undefined;
      },
    };
  },
};
