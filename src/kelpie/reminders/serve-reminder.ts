/**
 * How an actor serves a due reminder: in an invocation that also ends the reminder or plans its next due time. So a delivery that comes
 * twice, late, or after a cancellation finds that it no longer agrees with the stored reminder, and does nothing.
 */
import type { Actor, ActorContext, Reminder } from '../actor/actor.js';
import type { Call, DueReminder } from '../calls/call.js';
import { KelpieError } from '../values/errors.js';
import type { Execution, Executor, Task } from '../actor/execution.js';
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

/** Code that counts its failures may do something else in a later attempt, such as a refund. So it decides itself when to give up. */
function watched(reminder: Reminder, watch: { hasReadFailures: boolean }): Reminder {
  const get = (): number => {
    watch.hasReadFailures = true;
    return reminder.failures;
  };
  // A log of the whole reminder counts nothing.
  const toJSON = (): Reminder => reminder;
  return Object.defineProperties({ ...reminder }, { failures: { get }, toJSON: { value: toJSON } });
}

export async function serveReminder(
  { emitter }: Runtime,
  executor: Executor,
  instance: Actor<unknown>,
  { due, task, hook }: DeliveredReminder,
): Promise<Execution> {
  const { actor, request } = task.call;
  const { name, plannedBy } = due;
  const watch = { hasReadFailures: false };
  const done = await executor.execute({
    ...task,
    async code(ctx) {
      if (instance.onReminder === undefined) {
        throw new KelpieError('invalid-argument', `${actor.key} cannot serve reminder ${name}: its type has no onReminder`);
      }
      const reminder = await remindersOf(ctx).take(due);
      if (reminder !== undefined) await instance.onReminder(ctx, reminder.everyMicros === null ? reminder : watched(reminder, watch));
    },
  });
  // A call for a reminder that is no longer due commits nothing.
  if (done.kind === 'done' && done.commit !== null) emitter.count('reminders');
  if (done.kind !== 'failed') return done;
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
  const isFinal = done.remains === 'final' && !watch.hasReadFailures;
  await executor.execute(hook((ctx) => remindersOf(ctx).postpone(due, done.error, isFinal)));
  return done;
}
