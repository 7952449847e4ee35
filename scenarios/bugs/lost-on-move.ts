/** The node that looks for due reminders calls only its own actors. The reminders of an actor that has moved to another node never fire. */
import { findPlacement } from '../../src/kelpie/ownership/registry-reads.js';
import type { CallForReminder } from '../../src/kelpie/reminders/reminders.js';
import { kelpieBug } from './bug.js';

const callOwnActors =
  (call: CallForReminder): CallForReminder =>
  async (access, reminder) => {
    const { runtime } = access;
    const placement = await findPlacement(runtime, reminder.actor).catch(() => undefined);
    if (placement === undefined || placement.node === runtime.node) return call(access, reminder);
    return { ok: true, result: null, durable: false };
  };

export const lostOnMove = kelpieBug({
  id: 'lost-on-move',
  summary: 'The reminders of an actor that has moved to another node never fire',
  spec: { module: 'KelpieReminders', config: 'LostOnMove' },
  violates: 'reminders-are-not-lost',
  scenarios: ['slow-reminders', 'reminders', 'database-outages'],
  parts: ({ callForReminder }) => ({ callForReminder: callOwnActors(callForReminder) }),
});
