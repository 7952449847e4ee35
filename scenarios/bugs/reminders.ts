/** The known bugs of reminders. */
import { importing, type KelpieBug } from './bug.js';

export const reminderBugs: readonly KelpieBug[] = [
  /**
   * A reminder ends in a transaction of its own, a moment after the one with its effect. If it is found between the two, or the node dies there, it
   * fires again.
   */
  {
    id: 'fired-twice',
    summary: 'A reminder ends in another transaction than its effect, so it may fire twice',
    spec: { module: 'KelpieReminders', config: 'SplitEnd' },
    violates: 'reminders-fire-once',
    scenarios: ['slow-reminders', 'reminders'],
    edits: [
      importing('actor/committer.ts', 'inTransaction', '../storage/store.js'),
      importing('actor/committer.ts', 'writeReminders', '../reminders/reminder-writes.js'),
      {
        file: 'actor/committer.ts',
        original: 'const result = await commitWrites(this.#runtime, transaction, plan);',
        replacement: `
          const only = (served) => new Map([...plan.reminders].filter(([, { why }]) => (why === 'end' || why === 'repeat') === served));
          const result = await commitWrites(this.#runtime, transaction, { ...plan, reminders: only(false) });
          const end = (second) => writeReminders(this.#runtime, second, { ...plan, reminders: only(true) });
          if (result.kind === 'done' && only(true).size > 0) {
            void platform.clock.sleep(500_000).then(() => inTransaction(this.#runtime, 'end of reminders', end).catch(() => {}));
          }`,
      },
    ],
  },
  /** A reminder is set by whatever bound of the time its node has. After an outage of the database, that bound is too high by the whole outage. */
  {
    id: 'late-after-outage',
    summary: 'A reminder that is set just after an outage of the database is late by the length of the outage',
    violates: 'reminders-are-not-late',
    scenarios: ['database-outages'],
    edits: [
      { file: 'reminders/invocation-reminders.ts', original: 'reminderTime(reminderClock, config)', replacement: 'reminderClock.latest()' },
    ],
  },
  /** The node that looks for due reminders calls only its own actors. The reminders of an actor that has moved to another node never fire. */
  {
    id: 'lost-on-move',
    summary: 'The reminders of an actor that has moved to another node never fire',
    spec: { module: 'KelpieReminders', config: 'LostOnMove' },
    violates: 'reminders-are-not-lost',
    scenarios: ['slow-reminders', 'reminders', 'database-outages'],
    edits: [
      importing('reminders/reminders.ts', 'findPlacement', '../ownership/registry-reads.js'),
      {
        file: 'reminders/reminders.ts',
        original: 'let answer = await access.dispatcher.dispatch(call);',
        replacement: `
          const placement = await findPlacement(access.runtime, actor).catch(() => undefined);
          const isElsewhere = placement !== undefined && placement.node !== access.runtime.node;
          let answer = isElsewhere ? { ok: true, result: null, durable: false } : await access.dispatcher.dispatch(call);`,
      },
      {
        file: 'reminders/reminders.ts',
        original: "answer.ok && buggified(platform, 'reminder/call-again')",
        replacement: "answer.ok && buggified(platform, 'reminder/call-again') && !isElsewhere",
      },
    ],
  },
  /** A run that is stopped while it reads its reminder still starts `onReminder`, even after `onEnd` has freed the actor's resources. */
  {
    id: 'reminder-after-end',
    summary: 'onReminder starts although its activation has ended or its time is over',
    violates: 'one-call-at-a-time',
    scenarios: ['slow-reminders'],
    edits: [
      {
        file: 'reminders/invocation-reminders.ts',
        original: 'this.#options.check();\n    if (!isCurrent(stored, due)) {',
        replacement: 'if (!isCurrent(stored, due)) {',
      },
      {
        file: 'reminders/invocation-reminders.ts',
        original: 'await reminderClock.latest();\n      this.#options.check();',
        replacement: 'await reminderClock.latest();',
      },
    ],
  },
  /**
   * `cancel` removes a reminder from the store, but neither from the index of due times nor from a copy that the node keeps in memory. The reminder
   * is found when it is due, and fires from the copy.
   */
  {
    id: 'revived-after-cancel',
    summary: 'A reminder that was cancelled fires from a copy in memory',
    spec: { module: 'KelpieReminders', config: 'Unchecked' },
    violates: 'cancelled-reminders-stay-silent',
    scenarios: ['reminders'],
    edits: [
      {
        file: 'reminders/reminder-writes.ts',
        original: 'if (before !== undefined) transaction.clear(',
        replacement: "if (before !== undefined && reminders.get(name)?.why !== 'cancel') transaction.clear(",
      },
      {
        file: 'reminders/invocation-reminders.ts',
        original: "emitter.emit({\n      type: 'reminder.set',",
        replacement: `
          (this.#runtime.copies ??= new Map()).set(held.actor.key + ' ' + name, toReminder(name, this.#changes.get(name).after));
          emitter.emit({ type: 'reminder.set',`,
      },
      {
        file: 'reminders/invocation-reminders.ts',
        original: 'const stored = (await this.#load()).get(name);',
        replacement: `
          const stored = (await this.#load()).get(name);
          const copy = this.#runtime.copies?.get(actor.key + ' ' + name);
          this.#runtime.copies?.delete(actor.key + ' ' + name);`,
      },
      {
        file: 'reminders/invocation-reminders.ts',
        original: '...about });\n      return undefined;',
        replacement: '...about }); return copy;',
      },
    ],
  },
];
