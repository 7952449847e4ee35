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

/** The due time that an operator retries after it has stalled. */
function detachedIn({ details: { firing, isDetached } }: StoredJournal): Reminder | undefined {
  return isDetached && firing && { ...firing, payload: fromStoredText(firing.payload) as Json };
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
    async code(ctx, journal) {
      if (instance.onReminder === undefined) {
        throw new KelpieError('invalid-argument', `${actor.key} cannot serve reminder ${name}: its type has no onReminder`);
      }
      const reminder = (await remindersOf(ctx).take(due)) ?? detachedIn(journal);
      if (journal.isDropped) return;
      if (reminder === undefined) {
        // A hook or a call in a cycle may have changed the reminder between two runs. This run then stalls.
        journal.details = { ...journal.details, isCancelled: true };
        return;
      }
      journal.details = { ...journal.details, firing: { ...reminder, payload: toStoredText(reminder.payload, `reminder ${name}`) } };
      await instance.onReminder(ctx, watched(reminder, watch));
    },
    // The reminder has pauses of its own, in which other calls are served.
    afterThrow: (isFinal, { details }) => (details.isDetached === true || (isFinal && !watch.hasReadFailures) ? 'stalls' : 'ends'),
  });
  // A call for a reminder that is no longer due commits nothing.
  if (done.kind === 'done' && done.commit !== null) emitter.count('reminders');
  if (done.kind !== 'failed' || done.fate === 'continues') return done;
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
  await executor.execute(
    hook((ctx) => (done.fate === 'stalls' ? remindersOf(ctx).detach(due) : remindersOf(ctx).postpone(due, done.error))),
  );
  return done;
}
