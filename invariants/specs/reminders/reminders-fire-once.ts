/** Each due time of a reminder takes effect at most once, although it may be delivered and started many times. */
import type { Micros } from '../../../src/core/ports.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { COMMIT_TYPES, CommitTracker } from '../../shared/commits.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

interface Served {
  readonly dueMicros: Micros;
  readonly commit: string;
  readonly stateVersion: number;
  readonly event: number;
}

export const remindersFireOnce: CountingInvariant<EventBody> = {
  id: 'reminders-fire-once',
  statement: 'Each due time of a reminder takes effect at most once, and due times take effect in their order.',
  kind: 'always',
  spec: 'KelpieReminders!EffectOnce',
  eventTypes: [...COMMIT_TYPES, 'reminder.fire', 'reminder.void', 'reminder.write'],
  start() {
    const commits = new CommitTracker();
    /** The reminder behind each request. */
    const fired = new Map<string, { readonly reminder: string; readonly dueMicros: Micros; readonly event: number }>();
    /** The event at which each reminder was last set. */
    const lastSet = new Map<string, number>();
    const lastServed = new Map<string, Served>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        if (body.type === 'reminder.fire') {
          fired.set(`${body.actor} ${body.request}`, {
            reminder: `${body.name} of ${body.actor}`,
            dueMicros: body.dueMicros,
            event: event.index,
          });
          return undefined;
        }
        // A stale delivery runs no code, but commits its outcome if it was slow.
        if (body.type === 'reminder.void') fired.delete(`${body.actor} ${body.request}`);
        // A reminder that is set again has due times of its own.
        if (body.type === 'reminder.write' && body.why === 'set') {
          lastServed.delete(`${body.name} of ${body.actor}`);
          lastSet.set(`${body.name} of ${body.actor}`, event.index);
        }
        const { actor, commit } = commits.observe(event) ?? {};
        if (actor === undefined || commit?.fate !== 'applied') return undefined;
        const served = fired.get(`${actor} ${commit.request}`);
        if (served === undefined) return undefined;
        const { reminder, dueMicros } = served;
        const last = lastServed.get(reminder);
        if (last?.commit === commit.commit) return undefined;
        this.comparisons++;
        // A commit with an unknown result may be resolved after later ones.
        const isLate = last !== undefined && commit.stateVersion < last.stateVersion;
        if (isLate && (dueMicros < last.dueMicros || served.event < (lastSet.get(reminder) ?? 0))) return undefined;
        lastServed.set(reminder, { dueMicros, commit: commit.commit, stateVersion: commit.stateVersion, event: event.index });
        if (last === undefined || (!isLate && last.dueMicros < dueMicros)) return undefined;
        return violationAt(
          event,
          `reminder ${reminder} takes no more effect for ${last.dueMicros}, which commit ${last.commit} served`,
          `commit ${commit.commit} serves ${dueMicros}`,
          undefined,
          [last.event],
        );
      },
    };
  },
};
