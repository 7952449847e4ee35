/**
 * `cancel` removes a reminder from the store, but neither from the index of due times nor from a copy that the node keeps in memory. The reminder
 * is found when it is due, and fires from the copy.
 */
import type { Reminder } from '../../src/kelpie/actor/actor.js';
import type { MakeReminders } from '../../src/kelpie/reminders/invocation-reminders.js';
import { encodeDue, reminderKeys } from '../../src/kelpie/reminders/reminder-records.js';
import type { WriteReminders } from '../../src/kelpie/reminders/reminder-writes.js';
import type { Runtime } from '../../src/kelpie/runtime.js';
import { kelpieBug } from './bug.js';

/** By actor and name, for each node. */
const copies = new WeakMap<Runtime, Map<string, Reminder>>();

const fromCopies =
  (make: MakeReminders): MakeReminders =>
  (runtime, options) => {
    const reminders = make(runtime, options);
    const own = copies.get(runtime) ?? new Map<string, Reminder>();
    copies.set(runtime, own);
    const keyOf = (name: string): string => `${options.held.actor.key} ${name}`;
    return {
      list: () => reminders.list(),
      cancel: (name) => reminders.cancel(name),
      changes: () => reminders.changes(),
      postpone: (due, error) => reminders.postpone(due, error),
      async set(name, setting) {
        await reminders.set(name, setting);
        const copy = (await reminders.list()).find((reminder) => reminder.name === name);
        if (copy !== undefined) own.set(keyOf(name), copy);
      },
      async take(due) {
        const stored = await reminders.take(due);
        const copy = own.get(keyOf(due.name));
        own.delete(keyOf(due.name));
        return stored ?? copy;
      },
    };
  };

const leaveDueTimes =
  (write: WriteReminders): WriteReminders =>
  async (runtime, transaction, commit) => {
    await write(runtime, transaction, commit);
    for (const [name, { why, before }] of commit.reminders) {
      if (why !== 'cancel' || before === undefined) continue;
      transaction.set(reminderKeys.due(before.attemptMicros, commit.held.actor.key, name), encodeDue(before, name));
    }
  };

export const revivedAfterCancel = kelpieBug({
  id: 'revived-after-cancel',
  summary: 'A reminder that was cancelled fires from a copy in memory',
  spec: { module: 'KelpieReminders', config: 'Unchecked' },
  violates: 'cancelled-reminders-stay-silent',
  scenarios: ['reminders'],
  parts: ({ reminders, writeReminders }) => ({ reminders: fromCopies(reminders), writeReminders: leaveDueTimes(writeReminders) }),
});
