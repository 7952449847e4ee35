/**
 * The count in the record of a node equals the number of actors placed on it. Some changes have no event, because a node may die first. So
 * the checker compares the count with two bounds: actors that are certainly placed (granted before and renewed later), and actors that may
 * be placed (claimed at some time and not known to be released).
 */
import type { TraceEvent } from '../../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { PLACED_TYPES, PlacedActors } from '../../../src/kelpie/events/placed-actors.js';
import { type ViolationDetails, violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

interface NodeCounts {
  /** Counts that are not compared with a later renewal yet. */
  counts: { readonly version: number; readonly count: number; readonly event: number }[];
  /** Actors that are certainly held, with their tokens and the versions since when. */
  readonly held: Map<string, { readonly token: number; readonly since: number }>;
  /** The latest renewal transaction, which has one event per actor. */
  renewal: { readonly version: number; readonly actors: Map<string, number> } | undefined;
}

/** Compares the counts before the latest renewal with the actors that were certainly placed then. */
function judgeCounts(event: TraceEvent, node: NodeCounts): ViolationDetails | undefined {
  const { renewal, held } = node;
  if (renewal === undefined) return undefined;
  const due = node.counts.filter(({ version }) => version < renewal.version);
  node.counts = node.counts.filter(({ version }) => version >= renewal.version);
  for (const { version, count, event: counted } of due) {
    const certain = [...renewal.actors].filter(([actor, token]) => {
      const since = held.get(actor);
      return since?.token === token && since.since <= version;
    });
    if (count >= certain.length) continue;
    return violationAt(
      event,
      `the count of ${event.node} at version ${version} is at least ${certain.length}, because it holds ${certain.map(([actor]) => actor).join(', ') || 'no actor for certain'}`,
      `it is ${count}`,
      undefined,
      [counted],
    );
  }
  for (const [actor, token] of renewal.actors) if (held.get(actor)?.token !== token) held.set(actor, { token, since: renewal.version });
  return undefined;
}

export const capacityConsistency: CountingInvariant<EventBody> = {
  id: 'capacity-consistency',
  statement: 'The record of a node counts exactly the actors that are placed on it.',
  kind: 'always',
  spec: 'KelpieRegistry!CapacityConsistency',
  eventTypes: [...PLACED_TYPES, 'lease.renew'],
  start() {
    const nodes = new Map<string, NodeCounts>();
    const empty = (): NodeCounts => ({ counts: [], held: new Map(), renewal: undefined });
    const placed = new PlacedActors();
    /** The event of each node's latest registration, at which its count begins at 0. */
    const registered = new Map<string, number>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        const node = nodes.getOrInsertComputed(event.node, empty);
        const countMax = placed.observe(event);
        switch (body.type) {
          case 'node.register':
            nodes.set(event.node, empty());
            registered.set(event.node, event.index);
            return undefined;
          case 'claim.commit':
            if (body.version < 0) return undefined;
            node.held.set(body.actor, { token: body.token, since: body.version });
            node.counts.push({ version: body.version, count: body.count, event: event.index });
            return undefined;
          case 'claim.release': {
            node.held.delete(body.actor);
            node.counts.push({ version: body.version, count: body.count, event: event.index });
            if (countMax !== undefined) this.comparisons++;
            if (countMax === undefined || body.count <= countMax) return undefined;
            return violationAt(
              event,
              `the count of ${event.node} is at most ${countMax}, the number of actors that it claimed and did not release`,
              `after the release of ${body.actor} it is ${body.count}`,
              undefined,
              [registered.get(event.node)],
            );
          }
          case 'lease.renew': {
            if (node.renewal !== undefined && node.counts.length > 0) this.comparisons++;
            const violation = node.renewal?.version === body.version ? undefined : judgeCounts(event, node);
            if (node.renewal?.version !== body.version) node.renewal = { version: body.version, actors: new Map() };
            node.renewal.actors.set(body.actor, body.token);
            return violation;
          }
          default:
            return undefined;
        }
      },
    };
  },
};
