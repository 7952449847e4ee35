/** An actor whose lease is lost ends without `onDeactivate`, and starts again at its next call. That is safe, so no other invariant asks why. */
import { type Invariant, violationAt } from '../../src/core/invariant.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';

export const lossesHaveACause: Invariant<EventBody> = {
  id: 'losses-have-a-cause',
  statement: 'A node loses a lease only to a newer claim, or when the members of its cluster may have declared it failed.',
  kind: 'always',
  eventTypes: ['member.join', 'claim.commit', 'lease.lost'],
  start() {
    let hasMembers = false;
    /** By actor and token. */
    const claims = new Map<string, number>();
    return {
      isExercisedBy: ({ body }) => body.type === 'lease.lost' && !hasMembers,
      observe(event) {
        const body = bodyOf(event);
        hasMembers ||= body.type === 'member.join';
        if (body.type === 'claim.commit') claims.set(`${body.actor} ${body.token}`, event.index);
        if (body.type !== 'lease.lost' || hasMembers || body.newestToken !== body.token) return undefined;
        const expected = `${event.node} keeps ${body.actor}, since its claim is the newest`;
        return violationAt(event, expected, 'it drops the actor as lost', undefined, [claims.get(`${body.actor} ${body.token}`)]);
      },
    };
  },
};
