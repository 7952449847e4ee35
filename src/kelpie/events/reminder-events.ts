/** Events of reminders. `plannedBy` is the number of the actor's commit that planned a due time, which names it together with the reminder. */
import type { Micros } from '../../core/ports.js';
import { roughly, type Sentences } from '../../core/trace.js';

/** One attempt to serve one due time. `dueMicros` is on the clock of reminders. */
export type ReminderAttempt = { readonly plannedBy: number; readonly failures: number; readonly dueMicros: Micros };

export type ReminderEvent =
  /** An invocation set a reminder, in its buffer. */
  | {
      readonly type: 'reminder.set';
      readonly actor: string;
      readonly token: number;
      readonly name: string;
      readonly afterMicros: Micros;
      readonly everyMicros: Micros | null;
      readonly dueMicros: Micros;
      /** `onActivate` has set it while it was due. That due time fires first. */
      readonly isDeferred?: true;
    }
  /**
   * A commit writes a reminder. `end` and `repeat`: it was served and has no other due time, or another one. `retry`: `onReminder` failed.
   * Null for no reminder.
   */
  | {
      readonly type: 'reminder.write';
      readonly actor: string;
      readonly token: number;
      readonly commit: string;
      readonly name: string;
      readonly why: 'set' | 'cancel' | 'end' | 'repeat' | 'retry';
      readonly before: ReminderAttempt | null;
      readonly after: ReminderAttempt | null;
    }
  /** The node that looks for due reminders found one and calls its actor. `hasRoom`: that search has left places for further deliveries. */
  | {
      readonly type: 'reminder.find';
      readonly actor: string;
      readonly request: string;
      readonly name: string;
      readonly plannedBy: number;
      readonly hasRoom?: boolean;
    }
  /** `onReminder` starts. */
  | {
      readonly type: 'reminder.fire';
      readonly actor: string;
      readonly token: number;
      readonly request: string;
      readonly name: string;
      readonly plannedBy: number;
      readonly dueMicros: Micros;
    }
  /** `onReminder` failed, for the `failures`th time. Nothing has changed, and it runs again after a pause. */
  | {
      readonly type: 'reminder.fail';
      readonly actor: string;
      readonly request: string;
      readonly name: string;
      readonly plannedBy: number;
      readonly failures: number;
      readonly code: string;
    }
  /** A reminder that came to its actor was served, cancelled or replaced before. */
  | {
      readonly type: 'reminder.void';
      readonly actor: string;
      readonly token: number;
      readonly request: string;
      readonly name: string;
      readonly plannedBy: number;
    }
  /**
   * This node counts the time of reminders and looks for due ones from now on. `continued`: it had seen the clock run. Otherwise its wall
   * clock said how much time had passed.
   */
  | { readonly type: 'reminder.clock'; readonly how: 'continued' | 'wall-clock'; readonly micros: Micros; readonly clockVersion: number };

export const REMINDER_SENTENCES: Sentences<ReminderEvent> = {
  'reminder.set': ({ actor, name, afterMicros }) => `sets reminder ${name} of ${actor}, due in ${roughly(afterMicros)}, in memory`,
  'reminder.write': ({ actor, name, why }) => {
    const reminder = `reminder ${name} of ${actor}`;
    switch (why) {
      case 'set':
        return `commits ${reminder}`;
      case 'cancel':
        return `commits that ${reminder} is cancelled`;
      case 'end':
        return `commits that ${reminder} has fired`;
      case 'repeat':
        return `commits that ${reminder} has fired, and when it is due again`;
      case 'retry':
        return `commits that ${reminder} has failed, and when it runs again`;
    }
  },
  'reminder.find': ({ actor, name }) => `finds that reminder ${name} of ${actor} is due`,
  'reminder.fire': ({ actor, name }) => `runs reminder ${name} of ${actor}`,
  'reminder.fail': ({ actor, name, code }) => `fails to run reminder ${name} of ${actor}: ${code}`,
  'reminder.void': ({ actor, name }) => `gets reminder ${name} of ${actor}, which is no longer due`,
  'reminder.clock': ({ how }) =>
    `counts the time of reminders from now on${how === 'continued' ? '' : ', by its wall clock: no other node knows the time'}`,
};
