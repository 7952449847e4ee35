/** Only an active member is elected or acts as primary. */
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

interface Registration {
  /** The first version at which it was no active member any more, and its state then. */
  inactive: { readonly version: number; readonly state: string; readonly event: number } | undefined;
  /** Its latest election. */
  elected: { readonly version: number; readonly term: number; readonly event: number } | undefined;
}

export const membershipConsistency: CountingInvariant<EventBody> = {
  id: 'membership-consistency',
  statement: 'The primary of the cluster is an active member: a node that is leaving, has left or was marked failed is not primary.',
  kind: 'always',
  spec: 'KelpieClusterMembership!MembershipConsistency',
  eventTypes: ['member.state', 'primary.elect', 'primary.view'],
  start() {
    const records = new Map<string, Registration>();
    return {
      comparisons: 0,
      observe(event): ViolationDetails | undefined {
        const body = bodyOf(event);
        if (body.type === 'primary.view') {
          const own = body.members.find(({ node }) => node === event.node);
          this.comparisons++;
          if (own?.state === 'active') return undefined;
          return violationAt(
            event,
            `${event.node} is an active member in the view that names it primary of term ${body.term}`,
            `it is ${own?.state ?? 'no member'}`,
          );
        }
        if (body.type !== 'member.state' && body.type !== 'primary.elect') return undefined;
        const node = body.type === 'member.state' ? body.member : event.node;
        const record = records.getOrInsertComputed(
          `${node} ${body.nodeLife}`,
          (): Registration => ({ inactive: undefined, elected: undefined }),
        );
        if (body.type === 'primary.elect') record.elected = { version: body.version, term: body.term, event: event.index };
        else if (
          body.to !== 'joining' &&
          body.to !== 'active' &&
          body.version >= 0 &&
          body.version < (record.inactive?.version ?? Infinity)
        ) {
          record.inactive = { version: body.version, state: body.to, event: event.index };
        }
        if (record.elected !== undefined) this.comparisons++;
        if (record.inactive === undefined || record.elected === undefined || record.elected.version <= record.inactive.version)
          return undefined;
        return violationAt(
          event,
          `registration ${body.nodeLife} of ${node} is not elected, because it is ${record.inactive.state} since version ${record.inactive.version}`,
          `it is elected for term ${record.elected.term} at version ${record.elected.version}`,
          [node],
          [record.inactive.event, record.elected.event],
        );
      },
    };
  },
};
