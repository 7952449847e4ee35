/**
 * How an actor serves a due reminder: in an invocation that also ends the reminder or plans its next due time. So a delivery that comes
 * twice, late, or after a cancellation finds that it no longer agrees with the stored reminder, and does nothing.
 */
import type { Actor, ActorContext, Reminder } from '../actor/actor.js';
import type { Call, DueReminder } from '../calls/call.js';
import { KelpieError } from '../values/errors.js';
import type { Execution, Executor, Task } from '../actor/execution.js';
import type { Json } from '../values/json.js';
import { fromStoredText, toStoredText } from '../values/stored-values.js';
import type { StoredJournal } from '../repeats/stored-journal.js';
import type { Firing } from '../repeats/unfinished-records.js';
import type { Runtime } from '../runtime.js';
import type { InvocationReminders } from './invocation-reminders.js';

export interface DeliveredReminder {
  readonly due: DueReminder;
  /** The call that delivers it, without its code. */
  readonly task: Omit<Task, 'code'> & { readonly call: Call };
  /** Makes a task with a deadline of its own. */
  hook(code: Task['code']): Task;
}

/** The context of an invocation has the reminders as the runtime uses them. */
const remindersOf = (ctx: ActorContext<unknown>): InvocationReminders => ctx.reminders as InvocationReminders;

/** The due time that an unfinished operation serves. It goes on even if a hook or a call in a cycle has changed the reminder meanwhile. */
function firingIn(journal: StoredJournal): Reminder | undefined {
  const { firing } = journal.details;
  return firing && journal.hasEffect ? { ...firing, payload: fromStoredText(firing.payload) as Json } : undefined;
}

const storedForm = (reminder: Reminder): Firing => ({ ...reminder, payload: toStoredText(reminder.payload, `reminder ${reminder.name}`) });

export async function serveReminder(
  { emitter }: Runtime,
  executor: Executor,
  instance: Actor<unknown>,
  { due, task, hook }: DeliveredReminder,
): Promise<Execution> {
  const { actor, request } = task.call;
  const { name, plannedBy } = due;
  const done = await executor.execute({
    ...task,
    async code(ctx, journal) {
      if (instance.onReminder === undefined) {
        throw new KelpieError('invalid-argument', `${actor.key} cannot serve reminder ${name}: its type has no onReminder`);
      }
      const taken = await remindersOf(ctx).take(due);
      const reminder = firingIn(journal) ?? taken;
      if (journal.isDropped || reminder === undefined) return;
      journal.details = { ...journal.details, firing: storedForm(reminder) };
      // An earlier release has left it to this attempt.
      if (journal.hasEffect && journal.state !== 'open') await journal.open();
      await instance.onReminder(ctx, reminder);
    },
  });
  // A call for a reminder that is no longer due commits nothing.
  if (done.kind === 'done' && done.commit !== null) emitter.count('reminders');
  if (done.kind !== 'failed' || done.isUnfinished) return done;
  emitter.count('reminders.failed');
  emitter.emit(
    {
      type: 'reminder.fail',
      actor: actor.key,
      request,
      name,
      plannedBy,
      failures: due.failures + 1,
      code: done.error.code,
    },
    done.error.message,
  );
  // Code that was stopped may still run.
  await executor.codeEnded;
  await executor.execute(hook((ctx) => remindersOf(ctx).postpone(due, done.error)));
  return done;
}
