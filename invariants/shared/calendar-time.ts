/** The time of events with all that the run has skipped. Reminders count skipped time; leases, timers and deadlines do not. */
import type { Micros } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf } from '../../src/kelpie/events/kelpie-events.js';

export const CALENDAR_TYPES = ['skip'] as const;

export class CalendarTime {
  skippedMicros: Micros = 0;

  /** Takes every event in order, and returns its time. */
  of(event: TraceEvent): Micros {
    const body = bodyOf(event);
    if (body.type === 'skip') this.skippedMicros += body.micros;
    return event.at + this.skippedMicros;
  }
}
