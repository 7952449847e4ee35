/** The clock of reminders in a simulation. It is the real one, which never sees a skip, and every time that it gives is later by the skipped time. */
import type { Calendar } from '../../../src/core/calendar.js';
import type { Clock, Micros } from '../../../src/core/ports.js';
import { ReminderClock } from '../../../src/kelpie/reminders/reminder-clock.js';
import { AgeingClusterClock } from './ageing.js';
import type { NodeHooks } from '../../../src/kelpie/runtime.js';

class SkippingReminderClock extends ReminderClock {
  readonly #calendar: Calendar;

  constructor(clock: Clock, calendar: Calendar) {
    super({ monotonicMicros: () => clock.monotonicMicros(), wallMicros: () => clock.wallMicros() - calendar.skippedMicros });
    this.#calendar = calendar;
  }

  override get counted(): Micros | undefined {
    const micros = super.counted;
    return micros === undefined ? undefined : micros + this.#calendar.skippedMicros;
  }

  override get earliest(): Micros {
    return super.earliest + this.#calendar.skippedMicros;
  }

  override latest(): Promise<Micros> {
    return this.#later(super.latest());
  }

  override closeLatest(apartMicrosMax: Micros): Promise<Micros> {
    return this.#later(super.closeLatest(apartMicrosMax));
  }

  /** Another `await` would reorder the microtasks of runs that never skip. */
  #later(time: Promise<Micros>): Promise<Micros> {
    const { skippedMicros } = this.#calendar;
    return skippedMicros === 0 ? time : time.then((micros) => micros + skippedMicros);
  }
}

/** The clocks of a node whose reminders and stored results follow the calendar, if the run has one. */
export const onCalendar = (calendar: Calendar | undefined): NodeHooks =>
  calendar === undefined
    ? {}
    : {
        reminderClock: (clock) => new SkippingReminderClock(clock, calendar),
        clusterClock: (clock) => new AgeingClusterClock(clock, calendar),
      };
