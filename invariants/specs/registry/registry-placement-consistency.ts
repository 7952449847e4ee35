/** A node uses an actor only under a claim that was granted to its current incarnation. */
import { incarnationOf, localKey } from '../../shared/event-keys.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

export const registryPlacementConsistency: CountingInvariant<EventBody> = {
  id: 'registry-placement-consistency',
  statement: 'A node loads, runs and commits an actor only under a token that was granted to its current incarnation.',
  kind: 'always',
  spec: 'KelpieRegistry!PlacementConsistency',
  eventTypes: ['claim.commit', 'activate.load', 'invoke.start', 'commit.done'],
  start() {
    const granted = new Map<string, Set<number>>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        switch (body.type) {
          case 'claim.commit':
            granted.getOrInsertComputed(localKey(event, body.actor), () => new Set<number>()).add(body.token);
            return undefined;
          case 'activate.load':
          case 'invoke.start':
          case 'commit.done': {
            const tokens = granted.get(localKey(event, body.actor));
            this.comparisons++;
            if (tokens?.has(body.token) === true) return undefined;
            const known = tokens === undefined ? 'none' : [...tokens].join(', ');
            const what = body.type === 'activate.load' ? 'loads' : body.type === 'invoke.start' ? `starts ${body.operation} of` : 'commits';
            return violationAt(
              event,
              `${incarnationOf(event)} uses ${body.actor} only under tokens that it was granted (${known})`,
              `it ${what} ${body.actor} under token ${body.token}`,
            );
          }
          default:
            return undefined;
        }
      },
    };
  },
};
