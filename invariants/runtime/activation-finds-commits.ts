/**
 * Each commit carries the number of commits that the actor has had, and each activation reports how many it found. An activation must find
 * at least those of all earlier claims, even if the store was hard to read.
 */
import { counted } from '../shared/message-text.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { type CountingInvariant } from '../../src/core/invariant.js';
import { staleLoad } from '../shared/stale-load.js';

export const activationFindsCommits: CountingInvariant<EventBody> = {
  id: 'activation-finds-commits',
  statement: 'An activation finds everything that was committed before. An actor that cannot be read does not start with an empty state.',
  kind: 'always',
  eventTypes: ['commit.done', 'activate.load'],
  start() {
    /** The highest commit number under each token of each actor, and its event. */
    const actors = new Map<string, Map<number, { readonly commits: number; readonly event: number }>>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        if (body.type !== 'commit.done' && body.type !== 'activate.load') return undefined;
        const { actor, token, stateVersion } = body;
        const claims = actors.getOrInsertComputed(actor, () => new Map());
        if (body.type === 'commit.done') {
          if (stateVersion > (claims.get(token)?.commits ?? 0)) claims.set(token, { commits: stateVersion, event: event.index });
          return undefined;
        }
        if (claims.size > 0) this.comparisons++;
        const missed = [...claims].find(([claim, { commits }]) => claim < token && commits > stateVersion)?.[1];
        if (missed === undefined) return undefined;
        const expected = `${event.node} loads at least ${counted(missed.commits, 'commit')} of ${actor}`;
        return staleLoad(event, body, expected, missed.event);
      },
    };
  },
};
