/** The coverage goal of a scenario that lets days pass: a reminder fires after at least one of them. */
import type { CoverageGoal } from '../../../src/core/scenario.js';
import { SECOND } from '../../../src/core/time.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { bodyOf } from '../../../src/kelpie/events/kelpie-events.js';

const DAY_MICROS = 86_400 * SECOND;

export const distantReminderGoal: CoverageGoal = {
  watch() {
    let skippedMicros = 0;
    const isReached = (event: TraceEvent): boolean => {
      const body = bodyOf(event);
      if (body.type === 'skip') skippedMicros += body.micros;
      return body.type === 'reminder.fire' && skippedMicros >= DAY_MICROS;
    };
    return Object.assign(isReached, { eventTypes: ['skip', 'reminder.fire'] });
  },
};
