/**
 * A reminder that was set fires or is cancelled. The system has time to recover after the due time and after healing, and to wait for the pauses
 * after failures. No reminder can fire while a hook of its actor hangs, so that time begins again when the hook is given up.
 */
import { CALENDAR_TYPES, CalendarTime } from '../../shared/calendar-time.js';
import type { Micros } from '../../../src/core/ports.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { COMMIT_TYPES, CommitTracker } from '../../shared/commits.js';
import { TIME_SINCE_HEAL_TYPES, TimeSinceHeal } from '../../shared/time-since-heal.js';
import { violationAt, type Checker, type Invariant, type ViolationDetails } from '../../../src/core/invariant.js';
import { limits } from '../../../src/kelpie/tuning.js';

type Write = Extract<EventBody, { readonly type: 'reminder.write' }>;

/** Longer than a cluster needs to take over the actors of a dead node, and the search for due reminders. */
const LATE_MICROS_MAX: Micros = 60_000_000;
/** Pause after the first failure. Each further one doubles it, so all pauses together are shorter than the next one. */
const PAUSE_MICROS: Micros = limits.REMINDER_PAUSE_MICROS_MIN;

class RemindersAreNotLostChecker implements Checker {
  comparisons = 0;
  readonly #time = new TimeSinceHeal();
  readonly #calendar = new CalendarTime();
  readonly #commits = new CommitTracker();
  /** The changes of each commit whose result is open, by actor and commit. */
  readonly #writes = new Map<string, { readonly write: Write; readonly event: TraceEvent }[]>();
  /** The last change of each reminder, with the number of its commit. */
  readonly #stored = new Map<string, { readonly write: Write; readonly event: TraceEvent; readonly version: number }>();
  /** When a hook of each actor last ran out of time. */
  readonly #hangs = new Map<string, Micros>();
  /** The clock of reminders minus the time of the calendar, as an invocation saw it last. */
  #offset: number | undefined;
  #now: Micros = 0;
  #skippedBeforeHealMicros: Micros = 0;

  observe(event: TraceEvent): undefined {
    this.#time.observe(event);
    const at = this.#calendar.of(event);
    this.#now = at;
    const body = bodyOf(event);
    if (body.type === 'phase' && body.phase === 'heal') this.#skippedBeforeHealMicros = this.#calendar.skippedMicros;
    if (body.type === 'reminder.set') this.#offset = body.dueMicros - body.afterMicros - at;
    if (body.type === 'rollback' && body.request === null && body.reason === 'timeout') this.#hangs.set(body.actor, at);
    if (body.type === 'reminder.write') {
      const key = `${body.actor} ${body.commit}`;
      this.#writes.set(key, [...(this.#writes.get(key) ?? []), { write: body, event }]);
      return;
    }
    const { actor, commit } = this.#commits.observe(event) ?? {};
    if (actor === undefined || commit?.fate !== 'applied') return;
    for (const change of this.#writes.get(`${actor} ${commit.commit}`) ?? []) {
      const reminder = `${change.write.name} of ${actor}`;
      // The event of an earlier commit may come later.
      if ((this.#stored.get(reminder)?.version ?? 0) < commit.stateVersion) {
        this.#stored.set(reminder, { ...change, version: commit.stateVersion });
      }
    }
  }

  finish(): ViolationDetails | undefined {
    this.comparisons += this.#stored.size;
    // The time of healing is that of its event, without what was skipped before it.
    const before = this.#skippedBeforeHealMicros;
    for (const [reminder, { write, event, version }] of this.#stored) {
      const { after } = write;
      if (after === null || this.#offset === undefined || this.#changedUnseen(write.actor, version)) continue;
      const overdue = this.#time.until(this.#now - before, after.dueMicros - this.#offset - before);
      const limit = LATE_MICROS_MAX + PAUSE_MICROS * 2 ** after.failures;
      const sinceHang = this.#now - (this.#hangs.get(write.actor) ?? Number.NEGATIVE_INFINITY);
      if (Math.min(overdue, sinceHang) <= limit) continue;
      return violationAt(
        event,
        `reminder ${reminder} fires or is cancelled within ${limit} us after its due time and after healing`,
        `it has not done so ${overdue} us later`,
      );
    }
    return undefined;
  }

  /** Whether a later commit may have changed the reminder without an event, because its node died. */
  #changedUnseen(actor: string, version: number): boolean {
    return [...this.#commits.of(actor).values()].some(({ fate, stateVersion }) => fate === 'open' && stateVersion > version);
  }
}

export const remindersAreNotLost: Invariant<EventBody> = {
  id: 'reminders-are-not-lost',
  statement: 'A reminder that was set fires after its due time, unless it is cancelled before, whichever nodes fail or restart.',
  kind: 'eventually',
  spec: 'KelpieReminders!NoLostReminder',
  // A running process renews its leases regularly, so their events serve as a clock.
  eventTypes: [...CALENDAR_TYPES, ...COMMIT_TYPES, ...TIME_SINCE_HEAL_TYPES, 'reminder.set', 'reminder.write', 'lease.renew'],
  start: () => new RemindersAreNotLostChecker(),
};
