/**
 * The registry names the node that was granted the token stored beside it. A reader may learn of a grant before its holder does, so the
 * events may come in any order. A former holder that releases the token of its successor leaves the registry without that holder.
 */
import type { TraceEvent } from '../../../src/core/trace.js';
import { PLACEMENT_TYPES, PlacementTracker } from '../../shared/placements.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

export const consistentHolder: CountingInvariant<EventBody> = {
  id: 'consistent-holder',
  statement: 'The registry names the node with the newest fencing token of an actor as its holder.',
  kind: 'always',
  spec: 'KelpieSingleActivation!ConsistentHolder',
  eventTypes: [...PLACEMENT_TYPES, 'claim.read'],
  start() {
    const placements = new PlacementTracker();
    /** The owner that reads found beside each token. */
    const reads = new Map<string, { readonly owner: string; readonly event: number }>();
    const differs = (event: TraceEvent, actor: string, token: number, granted: string, owner: string, other: number): ViolationDetails =>
      violationAt(
        event,
        `the registry names ${granted}, which was granted token ${token} of ${actor}`,
        `it names ${owner} for this token`,
        granted === owner ? [owner] : [granted, owner],
        [other],
      );
    /** The latest release of each token by a node that held an older one. */
    const releases = new Map<string, { readonly node: string; readonly event: number }>();
    const judgeRelease = (event: TraceEvent, actor: string, token: number): ViolationDetails | undefined => {
      const release = releases.get(`${actor} ${token}`);
      if (release === undefined) return undefined;
      const holders = placements.of(actor).grants.filter((grant) => grant.token === token);
      const [holder] = holders;
      if (holder === undefined || holders.some(({ node }) => node === release.node)) return undefined;
      return violationAt(
        event,
        `the registry names ${holder.node}, which was granted token ${token} of ${actor}, until ${holder.node} releases it`,
        `${release.node}, which held an older token, has released it`,
        [holder.node, release.node],
        [holder.event, release.event],
      );
    };
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        if (body.type === 'claim.release') {
          const { actor, token } = body;
          if (!placements.of(actor).grants.some((grant) => grant.node === event.node && grant.token < token)) return undefined;
          releases.set(`${actor} ${token}`, { node: event.node, event: event.index });
          this.comparisons++;
          return judgeRelease(event, actor, token);
        }
        if (body.type === 'claim.read') {
          const { actor, token, owner } = body;
          if (owner === null) return undefined;
          const before = reads.getOrInsertComputed(`${actor} ${token}`, () => ({ owner, event: event.index }));
          this.comparisons++;
          if (before.owner !== owner) return differs(event, actor, token, before.owner, owner, before.event);
          const other = placements.of(actor).grants.find((grant) => grant.token === token && grant.node !== owner);
          return other === undefined ? undefined : differs(event, actor, token, other.node, owner, other.event);
        }
        const { actor = '', grant } = placements.observe(event) ?? {};
        if (grant === undefined) return undefined;
        const read = reads.get(`${actor} ${grant.token}`);
        if (read === undefined || read.owner === grant.node) return judgeRelease(event, actor, grant.token);
        return differs(event, actor, grant.token, grant.node, read.owner, read.event);
      },
    };
  },
};
