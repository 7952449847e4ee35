/** A claim that was released, failed over or moved is not used any more. Otherwise two nodes could serve the actor. */
import { PLACEMENT_TYPES, PlacementTracker } from '../../shared/placements.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

export const leaseExclusivity: CountingInvariant<EventBody> = {
  id: 'lease-exclusivity',
  statement: 'At most one node serves an actor: a claim is not used after it was released, failed over or moved.',
  kind: 'always',
  spec: 'KelpieRegistry!LeaseExclusivity',
  eventTypes: [...PLACEMENT_TYPES, 'invoke.start', 'commit.done'],
  start() {
    const placements = new PlacementTracker();
    /** The latest commit under each token of each actor. */
    const commits = new Map<string, { version: number; readonly node: string; event: number }>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        if (body.type === 'invoke.start') {
          const removal = placements.of(body.actor).removals.get(body.token);
          if (placements.of(body.actor).removals.size > 0) this.comparisons++;
          if (removal === undefined) return undefined;
          const expected = `no node serves ${body.actor} under token ${body.token}, which was ${removal.how}`;
          return violationAt(event, expected, `${event.node} starts ${body.operation} under it`, undefined, [removal.event]);
        }
        let { actor, removal } = placements.observe(event) ?? {};
        if (body.type === 'commit.done') {
          const commit = commits.getOrInsertComputed(`${body.actor} ${body.token}`, () => ({
            version: body.version,
            node: event.node,
            event: event.index,
          }));
          if (body.version > commit.version) Object.assign(commit, { version: body.version, event: event.index });
          actor = body.actor;
          removal = placements.of(body.actor).removals.get(body.token);
        }
        const commit = removal === undefined ? undefined : commits.get(`${actor} ${removal.token}`);
        if (commit !== undefined) this.comparisons++;
        if (removal === undefined || commit === undefined || removal.version < 0 || commit.version <= removal.version) return undefined;
        return violationAt(
          event,
          `no commit of ${actor} under token ${removal.token} takes effect after the token was ${removal.how} at version ${removal.version}`,
          `a commit of ${commit.node} took effect at version ${commit.version}`,
          [commit.node],
          [removal.event, commit.event],
        );
      },
    };
  },
};
