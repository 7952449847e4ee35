/**
 * A reminder that was cancelled or replaced has no more effect, even if a call for it is still under way. Only one that has already had an effect
 * outside its actor runs to its end, like any operation.
 */
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { COMMIT_TYPES, type Commit, CommitTracker } from '../../shared/commits.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

/** A commit that removes or replaces a reminder. */
interface Removal {
  /** Name of the reminder and the number of the commit that planned its due time, as in the request that serves it. */
  readonly request: string;
  readonly commit: string;
}

export const cancelledRemindersStaySilent: CountingInvariant<EventBody> = {
  id: 'cancelled-reminders-stay-silent',
  statement: 'A reminder that was cancelled or replaced does not fire any more, wherever a call for it is in flight.',
  kind: 'always',
  spec: 'KelpieReminders!NoRevival',
  eventTypes: [...COMMIT_TYPES, 'reminder.write', 'reminder.fire', 'operation.resume'],
  start() {
    const commits = new CommitTracker();
    const removals = new Map<string, Removal[]>();
    /** By actor and request. */
    const removed = new Map<string, Commit>();
    const resumed = new Set<string>();
    const firedTooLate = new Set<string>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        if (body.type === 'operation.resume') return void resumed.add(`${body.actor} ${body.request}`);
        if (body.type === 'reminder.fire') {
          const key = `${body.actor} ${body.request}`;
          return void (removed.has(key) && firedTooLate.add(key));
        }
        if (body.type === 'reminder.write') {
          if (body.before === null || (body.why !== 'set' && body.why !== 'cancel')) return undefined;
          const request = `reminder/${body.name}/${body.before.plannedBy}`;
          removals.getOrInsertComputed(body.actor, () => []).push({ request, commit: body.commit });
          return undefined;
        }
        const { actor, commit } = commits.observe(event) ?? {};
        if (actor === undefined || commit?.fate !== 'applied') return undefined;
        for (const removal of removals.get(actor) ?? []) {
          if (removal.commit === commit.commit) removed.set(`${actor} ${removal.request}`, commit);
        }
        if (removals.has(actor)) this.comparisons++;
        const key = `${actor} ${commit.request}`;
        if (resumed.has(key) && !firedTooLate.has(key)) return undefined;
        const by = removed.get(key);
        // A reminder may cancel itself while it fires. A later event may belong to an earlier commit.
        if (by === undefined || by.stateVersion >= commit.stateVersion) return undefined;
        return violationAt(
          event,
          `${commit.request} of ${actor} takes no effect after commit ${by.commit}, which cancelled or replaced the reminder`,
          `it takes effect in commit ${commit.commit}`,
          undefined,
          [by.event],
        );
      },
    };
  },
};
