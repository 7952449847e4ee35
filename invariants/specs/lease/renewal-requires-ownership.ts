/** A renewal takes effect only if its claim holds the lease at that version of the database. */
import { PLACEMENT_TYPES, PlacementTracker } from '../../shared/placements.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

interface Renewal {
  readonly token: number;
  readonly node: string;
  readonly version: number;
  /** Index of its event. */
  readonly event: number;
}

export const renewalRequiresOwnership: CountingInvariant<EventBody> = {
  id: 'renewal-requires-ownership',
  statement: 'Only the holder of a lease renews it: no renewal takes effect after the actor was granted to another claim or released.',
  kind: 'always',
  spec: 'KelpieLease!RenewalRequiresOwnership',
  eventTypes: [...PLACEMENT_TYPES, 'lease.renew'],
  start() {
    const placements = new PlacementTracker();
    /** The latest renewal under each token of an actor. */
    const renewals = new Map<string, Map<number, Renewal>>();
    return {
      comparisons: 0,
      observe(event): ViolationDetails | undefined {
        const judge = (actor: string, { token, node, version, event: renewed }: Renewal): ViolationDetails | undefined => {
          this.comparisons++;
          const { grants, removals } = placements.of(actor);
          const known = grants.filter((grant) => grant.token === token);
          if (known.length > 0 && !known.some((grant) => grant.node === node)) {
            return violationAt(
              event,
              `only ${known[0]?.node} renews its lease of ${actor} (token ${token})`,
              `${node} renewed it`,
              [node],
              [known[0]?.event, renewed],
            );
          }
          const newer = grants.find((grant) => grant.token > token && grant.version >= 0 && grant.version < version);
          const removal = removals.get(token);
          const removed = removal !== undefined && removal.version >= 0 && removal.version < version ? removal.how : undefined;
          if (newer === undefined && removed === undefined) return undefined;
          const why = newer === undefined ? removed : `replaced by token ${newer.token} of ${newer.node}`;
          return violationAt(
            event,
            `token ${token} of ${actor} is not renewed after it was ${why}`,
            `${node} renewed it at version ${version}`,
            [node],
            [newer?.event ?? removal?.event, renewed],
          );
        };
        const body = bodyOf(event);
        if (body.type === 'lease.renew') {
          const renewal = { token: body.token, node: event.node, version: body.version, event: event.index };
          const own = renewals.getOrInsertComputed(body.actor, () => new Map<number, Renewal>());
          if ((own.get(body.token)?.version ?? -1) < body.version) own.set(body.token, renewal);
          return judge(body.actor, renewal);
        }
        const { actor } = placements.observe(event) ?? {};
        if (actor === undefined) return undefined;
        for (const renewal of renewals.get(actor)?.values() ?? []) {
          const violation = judge(actor, renewal);
          if (violation !== undefined) return violation;
        }
        return undefined;
      },
    };
  },
};
