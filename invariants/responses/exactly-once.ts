import { COMMIT_TYPES, CommitTracker } from '../bookkeeping/commits.js';
import { getOrInsert } from '../bookkeeping/event-keys.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../src/core/invariant.js';

export const exactlyOnce: CountingInvariant<EventBody> = {
  id: 'exactly-once',
  statement: 'A request to an actor takes effect at most once, however often it is sent, retried or forwarded.',
  kind: 'always',
  eventTypes: COMMIT_TYPES,
  start() {
    const commits = new CommitTracker();
    /** The commit with the effect of each request. */
    const commitOf = new Map<string, { readonly commit: string; readonly event: number }>();
    return {
      comparisons: 0,
      observe(event) {
        const { actor, commit } = commits.observe(event) ?? {};
        if (actor === undefined || commit === undefined || commit.fate !== 'applied' || commit.request === null) return undefined;
        const first = getOrInsert(commitOf, `${actor} ${commit.request}`, () => ({ commit: commit.commit, event: event.index }));
        this.comparisons++;
        if (first.commit === commit.commit) return undefined;
        return violationAt(
          event,
          `${commit.request} of ${actor} takes effect only in commit ${first.commit}`,
          `it also takes effect in commit ${commit.commit}`,
          undefined,
          [first.event],
        );
      },
    };
  },
};
