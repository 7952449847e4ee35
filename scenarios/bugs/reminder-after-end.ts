/** A run that is stopped while it reads its reminder still starts `onReminder`, even after `onEnd` has freed the actor's resources. */
import type { MakeReminders } from '../../src/kelpie/reminders/invocation-reminders.js';
import { kelpieBug } from './bug.js';

const takingUnchecked =
  (make: MakeReminders): MakeReminders =>
  (runtime, options) => {
    let isTaking = false;
    const reminders = make(runtime, { ...options, check: () => (isTaking ? undefined : options.check()) });
    return {
      set: (name, reminder) => reminders.set(name, reminder),
      cancel: (name) => reminders.cancel(name),
      list: () => reminders.list(),
      changes: () => reminders.changes(),
      postpone: (due, error) => reminders.postpone(due, error),
      async take(due) {
        isTaking = true;
        try {
          return await reminders.take(due);
        } finally {
          isTaking = false;
        }
      },
    };
  };

export const reminderAfterEnd = kelpieBug({
  id: 'reminder-after-end',
  summary: 'onReminder starts although its activation has ended or its time is over',
  violates: 'one-call-at-a-time',
  scenarios: ['slow-reminders'],
  parts: ({ reminders }) => ({ reminders: takingUnchecked(reminders) }),
});
