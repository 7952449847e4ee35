/**
 * Placement and lease change together. After a claim was released, failed over or moved, no read finds the actor placed under its token.
 * Reads and removals are compared by database version. A node that cannot activate an actor must release it. It may not renew the lease
 * again, except for a renewal that it had already sent, and so it cannot lose the lease either.
 */
import { localKey } from '../../shared/event-keys.js';
import { PLACEMENT_TYPES, PlacementTracker, type Removal } from '../../shared/placements.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

/** Renewals that may have been sent before the activation failed. */
const RENEWALS_IN_FLIGHT_MAX = 1;

export const singleActivationPlacementConsistency: CountingInvariant<EventBody> = {
  id: 'single-activation-placement-consistency',
  statement:
    'The registry and the lease of an actor agree: a claim that was released or taken away has no placement any more, and a node that cannot activate an actor releases it.',
  kind: 'always',
  spec: 'KelpieSingleActivation!PlacementConsistency',
  eventTypes: [...PLACEMENT_TYPES, 'claim.read', 'activate.start', 'activate.fail', 'lease.renew', 'lease.lost', 'lease.expire-local'],
  start() {
    const placements = new PlacementTracker();
    /** The latest version at which a read found a placement under each token, and its node. */
    const placed = new Map<string, { version: number; node: string; event: number }>();
    /** Renewals since the activation failed, by incarnation and actor. */
    const renewals = new Map<string, { count: number; readonly failed: number }>();
    /** The token of the claim that each activation has made, and the failures by token. A later activation does not end a leaked claim. */
    const claimed = new Map<string, number>();
    const failed = new Map<string, number>();
    const judgeFailedActivation = (event: TraceEvent): ViolationDetails | undefined => {
      const body = bodyOf(event);
      switch (body.type) {
        case 'activate.start':
          renewals.delete(localKey(event, body.actor));
          claimed.delete(localKey(event, body.actor));
          return undefined;
        case 'claim.commit':
          renewals.delete(localKey(event, body.actor));
          claimed.set(localKey(event, body.actor), body.token);
          failed.delete(localKey(event, body.actor, body.token));
          return undefined;
        case 'activate.fail': {
          renewals.set(localKey(event, body.actor), { count: 0, failed: event.index });
          const token = claimed.get(localKey(event, body.actor));
          if (token !== undefined) failed.set(localKey(event, body.actor, token), event.index);
          return undefined;
        }
        case 'lease.lost':
        case 'lease.expire-local': {
          const failure = failed.get(localKey(event, body.actor, body.token));
          if (failure === undefined) return undefined;
          const expected = `${event.node} releases ${body.actor}, because it could not activate it under token ${body.token}`;
          return violationAt(event, expected, 'it has kept the lease until it lost it', undefined, [failure]);
        }
        case 'lease.renew': {
          const key = localKey(event, body.actor);
          const before = renewals.get(key);
          if (before === undefined) return undefined;
          if (before.count++ < RENEWALS_IN_FLIGHT_MAX) return undefined;
          const expected = `${event.node} releases ${body.actor}, because it could not activate it under token ${body.token}`;
          return violationAt(event, expected, 'it keeps renewing the lease', undefined, [before.failed]);
        }
        default:
          return undefined;
      }
    };
    return {
      comparisons: 0,
      observe(event): ViolationDetails | undefined {
        const judgeRemoval = (actor: string, { token, how, version, event: removed }: Removal): ViolationDetails | undefined => {
          const read = placed.get(`${actor} ${token}`);
          if (version >= 0 && read !== undefined) this.comparisons++;
          if (version < 0 || read === undefined || read.version < version) return undefined;
          const expected = `${actor} is not placed under token ${token} after the token was ${how} at version ${version}`;
          return violationAt(
            event,
            expected,
            `at version ${read.version} the registry places it on ${read.node}`,
            [read.node],
            [removed, read.event],
          );
        };
        const violation = judgeFailedActivation(event);
        if (violation !== undefined) return violation;
        const body = bodyOf(event);
        if (body.type === 'claim.read') {
          const { actor, token, owner, readVersion } = body;
          if (owner === null) return undefined;
          const read = placed.getOrInsertComputed(`${actor} ${token}`, () => ({ version: readVersion, node: owner, event: event.index }));
          if (readVersion > read.version) Object.assign(read, { version: readVersion, node: owner, event: event.index });
          const removal = placements.of(actor).removals.get(token);
          return removal === undefined ? undefined : judgeRemoval(actor, removal);
        }
        const { actor = '', removal } = placements.observe(event) ?? {};
        return removal === undefined ? undefined : judgeRemoval(actor, removal);
      },
    };
  },
};
