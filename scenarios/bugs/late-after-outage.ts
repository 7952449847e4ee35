/** A reminder is set by whatever bound of the time its node has. After an outage of the database, that bound is too high by the whole outage. */
import { kelpieBug } from './bug.js';

export const lateAfterOutage = kelpieBug({
  id: 'late-after-outage',
  summary: 'A reminder that is set just after an outage of the database is late by the length of the outage',
  violates: 'reminders-are-not-late',
  scenarios: ['database-outages'],
  parts: () => ({ reminderTime: (clock) => clock.latest() }),
});
