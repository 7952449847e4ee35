/** Every election has its own term, and a decision at a later database version belongs to the same term or a newer one. */
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

export const termMonotonic: CountingInvariant<EventBody> = {
  id: 'term-monotonic',
  statement: 'Every election has its own term, newer than all earlier ones: the term of the cluster never decreases.',
  kind: 'always',
  spec: 'KelpieClusterMembership!TermMonotonic',
  eventTypes: ['primary.elect', 'primary.takeover', 'primary.stepdown', 'member.state', 'failover.plan', 'failover.done'],
  start() {
    const elected = new Map<number, { readonly node: string; readonly event: number }>();
    /** The database versions at which each term was current. */
    const spans = new Map<number, { first: number; last: number; event: number }>();
    return {
      comparisons: 0,
      observe(event): ViolationDetails | undefined {
        const body = bodyOf(event);
        if (!('term' in body) || !('version' in body) || typeof body.term !== 'number' || typeof body.version !== 'number')
          return undefined;
        const { term, version } = body;
        if (body.type === 'primary.elect' || body.type === 'primary.takeover') {
          const node = `${event.node} (registration ${body.nodeLife})`;
          const first = elected.get(term) ?? { node, event: event.index };
          elected.set(term, first);
          if (first.node !== node) {
            return violationAt(event, `only ${first.node} is elected in term ${term}`, `${node} is elected in it too`, undefined, [
              first.event,
            ]);
          }
        }
        if (version < 0) return undefined;
        for (const [other, { first, last, event: shown }] of spans) {
          this.comparisons++;
          if (other > term ? first >= version : other === term || last <= version) continue;
          return violationAt(
            event,
            `after term ${Math.max(term, other)} began, term ${Math.min(term, other)} is not current again`,
            `term ${other} was current at versions ${first} to ${last}, term ${term} at version ${version}`,
            undefined,
            [shown],
          );
        }
        const span = spans.get(term) ?? { first: version, last: version, event: event.index };
        spans.set(term, { first: Math.min(span.first, version), last: Math.max(span.last, version), event: event.index });
        return undefined;
      },
    };
  },
};
