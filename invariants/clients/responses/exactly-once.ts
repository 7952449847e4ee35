import { COMMIT_TYPES, CommitTracker } from '../../shared/commits.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

export const exactlyOnce: CountingInvariant<EventBody> = {
  id: 'exactly-once',
  statement: 'A request to an actor takes effect at most once, however often it is sent, retried or forwarded.',
  kind: 'always',
  eventTypes: [...COMMIT_TYPES, 'skip', 'node.settings', 'reminder.void', 'reminder.fire', 'invoke.start'],
  start() {
    const commits = new CommitTracker();
    /** The commit with the effect of each request. */
    const commitOf = new Map<string, { readonly commit: string; readonly event: number; readonly skippedMicros: number }>();
    /** A stale delivery of a reminder runs no code, but commits its outcome if it was slow. */
    const stale = new Set<string>();
    /** A run with `onlyReads` stores no outcome, but may store a derived state. These are such runs, and then their commits. */
    const reads = new Set<string>();
    let skippedMicros = 0;
    let keptMicros = Number.POSITIVE_INFINITY;
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        if (body.type === 'skip') skippedMicros += body.micros;
        if (body.type === 'node.settings') keptMicros = Math.min(keptMicros, body.settings['outcomeKeptMicros'] ?? keptMicros);
        if (body.type === 'reminder.void') stale.add(`${body.actor} ${body.request}`);
        if (body.type === 'reminder.fire') stale.delete(`${body.actor} ${body.request}`);
        if (body.type === 'invoke.start' && body.onlyReads) reads.add(`${body.actor} ${body.request}`);
        if (body.type === 'invoke.start' && !body.onlyReads) reads.delete(`${body.actor} ${body.request}`);
        if (body.type === 'commit.start' && body.isRead && reads.has(`${body.actor} ${body.request}`))
          reads.add(`${body.actor} commit ${body.commit}`);
        const { actor, commit } = commits.observe(event) ?? {};
        if (actor === undefined || commit === undefined || commit.fate !== 'applied' || commit.request === null) return undefined;
        const key = `${actor} ${commit.request}`;
        if (stale.has(key) || reads.has(`${actor} commit ${commit.commit}`)) return undefined;
        // An id is forgotten in skipped days. The owner of `renewals` judges the calls of reminders, whose effects are remembered for longer.
        if (skippedMicros - (commitOf.get(key)?.skippedMicros ?? 0) >= keptMicros / 2) commitOf.delete(key);
        const first = commitOf.getOrInsertComputed(key, () => ({ commit: commit.commit, event: event.index, skippedMicros }));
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
