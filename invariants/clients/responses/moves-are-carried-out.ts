/**
 * The answer to an order of migration has no content, so only what the nodes did can show that it is wrong. A repeated order also succeeds
 * where the actor has reached its target in another way, and the events of a move or a claim may be lost with their node. So any earlier step
 * towards the target counts.
 */
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type CountingInvariant, violationAt } from '../../../src/core/invariant.js';

const ORDERS: ReadonlySet<string> = new Set(['migrate', 'teleport']);

/** Operations name their actor with or without its namespace. */
const placeOf = (actor: string, node: string): string => `${actor.slice(actor.indexOf(':') + 1)} to ${node}`;

export const movesAreCarriedOut: CountingInvariant<EventBody> = {
  id: 'moves-are-carried-out',
  statement: 'A migration request succeeds only if a move to its target, or a claim there, has begun.',
  kind: 'always',
  eventTypes: ['op.invoke', 'op.ok', 'migrate.prepare', 'claim.read'],
  start() {
    const orders = new Map<string, { readonly place: string; readonly event: number }>();
    const begun = new Set<string>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        switch (body.type) {
          case 'migrate.prepare':
            begun.add(placeOf(body.actor, body.to));
            return undefined;
          case 'claim.read':
            if (body.decision !== 'existing' && body.decision !== 'elsewhere') begun.add(placeOf(body.actor, event.node));
            return undefined;
          case 'op.invoke': {
            if (!ORDERS.has(body.kind)) return undefined;
            const { to, ...rest } = (body.args ?? {}) as Readonly<Record<string, unknown>>;
            const [actor] = Object.values(rest);
            if (typeof to === 'string' && typeof actor === 'string') orders.set(body.op, { place: placeOf(actor, to), event: event.index });
            return undefined;
          }
          case 'op.ok': {
            const order = orders.get(body.op);
            if (order !== undefined) this.comparisons++;
            if (order === undefined || begun.has(order.place)) return undefined;
            return violationAt(event, `${body.op} moves ${order.place}`, 'it succeeds, and no node has begun that', undefined, [
              order.event,
            ]);
          }
          default:
            return undefined;
        }
      },
    };
  },
};
