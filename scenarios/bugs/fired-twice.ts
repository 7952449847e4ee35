/**
 * A reminder ends in a transaction of its own, a moment after the one with its effect. If it is found between the two, or the node dies there, it
 * fires again.
 */
import type { CommitWrites } from '../../src/kelpie/storage/commit.js';
import { KelpieError } from '../../src/kelpie/values/errors.js';
import type { ReminderChanges } from '../../src/kelpie/reminders/invocation-reminders.js';
import { inTransaction } from '../../src/kelpie/storage/store.js';
import { kelpieBug } from './bug.js';

/** As if the node collected ended reminders to write them together. */
const BATCH_MICROS = 500_000;

const only = (changes: ReminderChanges, served: boolean): ReminderChanges =>
  new Map([...changes].filter(([, { why }]) => (why === 'end' || why === 'repeat') === served));

const endLater =
  (commit: CommitWrites): CommitWrites =>
  async (runtime, transaction, plan) => {
    const result = await commit(runtime, transaction, { ...plan, reminders: only(plan.reminders, false) });
    const reminders = only(plan.reminders, true);
    if (result.kind !== 'done' || reminders.size === 0) return result;
    void runtime.platform.clock.sleep(BATCH_MICROS).then(() =>
      inTransaction(runtime, 'end of reminders', (second) => runtime.parts.writeReminders(runtime, second, { ...plan, reminders })).catch(
        (error: unknown) => {
          if (!(error instanceof KelpieError)) throw error;
        },
      ),
    );
    return result;
  };

export const firedTwice = kelpieBug({
  id: 'fired-twice',
  summary: 'A reminder ends in another transaction than its effect, so it may fire twice',
  spec: { module: 'KelpieReminders', config: 'SplitEnd' },
  violates: 'reminders-fire-once',
  scenarios: ['slow-reminders', 'reminders'],
  parts: ({ commit }) => ({ commit: endLater(commit) }),
});
