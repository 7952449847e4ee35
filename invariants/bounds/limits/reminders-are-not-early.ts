/**
 * A reminder does not fire before its time, although wall clocks jump. Monotonic clocks may differ, by at most `leaseSkewMicros` during one lease.
 * After the whole cluster was down, a wall clock says how much time has passed, so nothing is known about reminders from before.
 */
import { CALENDAR_TYPES, CalendarTime } from '../../shared/calendar-time.js';
import type { Micros } from '../../../src/core/ports.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { KNOB_MAXIMA } from '../../shared/knob-maxima.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

interface Setting {
  /** On the calendar. */
  readonly at: Micros;
  readonly skippedMicros: Micros;
  readonly event: number;
  readonly afterMicros: Micros;
  readonly everyMicros: Micros | null;
  readonly dueMicros: Micros;
}

/** Whether this setting has planned the due time, directly or by its repetition. */
const hasPlanned = ({ dueMicros, everyMicros }: Setting, due: Micros): boolean =>
  everyMicros === null ? due === dueMicros : due >= dueMicros && (due - dueMicros) % everyMicros === 0;

export const remindersAreNotEarly: CountingInvariant<EventBody> = {
  id: 'reminders-are-not-early',
  statement: 'A reminder fires no earlier than clock skew allows, unless the whole cluster was down.',
  kind: 'always',
  eventTypes: [...CALENDAR_TYPES, 'reminder.set', 'reminder.fire', 'reminder.clock'],
  start(knobs = {}) {
    const { leaseMicros, leaseSkewMicros } = { ...KNOB_MAXIMA, ...knobs };
    const settings = new Map<string, Setting[]>();
    const calendar = new CalendarTime();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        const at = calendar.of(event);
        switch (body.type) {
          case 'reminder.clock':
            if (body.how === 'wall-clock') settings.clear();
            return undefined;
          case 'reminder.set':
            settings
              .getOrInsertComputed(`${body.name} of ${body.actor}`, () => [])
              .push({
                ...body,
                at,
                skippedMicros: calendar.skippedMicros,
                event: event.index,
              });
            return undefined;
          case 'reminder.fire': {
            const reminder = `${body.name} of ${body.actor}`;
            const setting = settings.get(reminder)?.findLast((one) => hasPlanned(one, body.dueMicros));
            if (setting === undefined) return undefined;
            const expectedMicros = setting.afterMicros + body.dueMicros - setting.dueMicros;
            const waitedMicros = at - setting.at;
            // All clocks agree about skipped time.
            const countedMicros = Math.max(0, expectedMicros - (calendar.skippedMicros - setting.skippedMicros));
            const skewMicros = Math.ceil((countedMicros / leaseMicros + 1) * leaseSkewMicros);
            this.comparisons++;
            if (waitedMicros + skewMicros >= expectedMicros) return undefined;
            return violationAt(
              event,
              `reminder ${reminder} fires ${expectedMicros} us after it was set, or up to ${skewMicros} us earlier`,
              `it fires after ${waitedMicros} us`,
              undefined,
              [setting.event],
            );
          }
          default:
            return undefined;
        }
      },
    };
  },
};
