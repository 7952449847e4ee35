/**
 * Claims that wait at the same time are made in one transaction. Otherwise the time to activate many actors would be the sum of their
 * transactions, and no safety invariant would notice.
 */
import type { NodeId } from '../../src/core/ports.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { getOrInsert } from '../bookkeeping/event-keys.js';
import { type Invariant, violationAt } from '../../src/core/invariant.js';

/**
 * Transactions with other claims that may begin while a claim waits: one that had its claims already, and one more. No scenario has more
 * actors than fit into one transaction.
 */
const OTHERS_MAX = 2;

interface Claims {
  /** Transactions so far. All claims of one are read at the same version, and an attempt that is repeated has the same claims. */
  transactions: number;
  lastVersion: number;
  readonly read: Set<string>;
  /** For each actor whose claim waits: the number of transactions when it began to wait, and that event. */
  readonly waiting: Map<string, { readonly transactions: number; readonly event: number }>;
}

export const claimsShareTransactions: Invariant<EventBody> = {
  id: 'claims-share-transactions',
  statement: 'A node claims waiting actors in batches: a claim waits for at most two transactions with other claims.',
  kind: 'always',
  eventTypes: ['boot', 'activate.start', 'claim.read'],
  start() {
    const nodes = new Map<NodeId, Claims>();
    const none = (): Claims => ({ transactions: 0, lastVersion: -1, read: new Set(), waiting: new Map() });
    return {
      observe(event) {
        const body = bodyOf(event);
        const claims = getOrInsert(nodes, event.node, none);
        switch (body.type) {
          case 'boot':
            nodes.delete(event.node);
            return undefined;
          case 'activate.start':
            claims.waiting.set(body.actor, { transactions: claims.transactions, event: event.index });
            return undefined;
          case 'claim.read': {
            if (claims.read.has(body.claim)) return undefined;
            claims.read.add(body.claim);
            if (body.readVersion !== claims.lastVersion) claims.transactions += 1;
            claims.lastVersion = body.readVersion;
            const began = claims.waiting.get(body.actor);
            claims.waiting.delete(body.actor);
            if (began === undefined) return undefined;
            const others = claims.transactions - began.transactions - 1;
            if (others <= OTHERS_MAX) return undefined;
            return violationAt(
              event,
              `${event.node} claims ${body.actor} after at most ${OTHERS_MAX} transactions with other claims`,
              `it made ${others} of them first`,
              undefined,
              [began.event],
            );
          }
          default:
            return undefined;
        }
      },
    };
  },
};
