/** Follows what the clients and actors of a cluster are doing, so that time is skipped only while they do nothing. */
import type { Micros } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import type { EventBody } from '../../../src/kelpie/events/kelpie-events.js';

/** Longer than an invocation with its commit. Older work hangs, or has ended with its node, and must not hold up the calendar. */
const WORK_MICROS_MAX: Micros = 30 * SECOND;

export class Activity {
  /** Grows whenever a stored reminder may have changed. */
  reminderChanges = 0;
  /** Grows with every invocation, including those of reminders. */
  invocations = 0;
  /** When each call of a client, and the code of each actor, began. */
  readonly #open = new Map<string, Micros>();
  #now: Micros = 0;

  observe({ at, body: fields }: TraceEvent): void {
    this.#now = at;
    const body = fields as EventBody;
    switch (body.type) {
      case 'client.invoke':
        return void this.#open.set(body.request, at);
      case 'client.answer':
        return void this.#open.delete(body.request);
      case 'invoke.start':
        this.invocations++;
        return void this.#open.set(body.actor, at);
      case 'activate.start':
      case 'deactivate.start':
      case 'reminder.set':
        return void this.#open.set(body.actor, at);
      case 'claim.lost':
      case 'activate.done':
      case 'activate.fail':
      case 'activate.drop':
      case 'invoke.end':
      case 'deactivate.done':
        return void this.#open.delete(body.actor);
      case 'reminder.write':
      case 'commit.done':
        return void this.reminderChanges++;
      default:
        return;
    }
  }

  get isIdle(): boolean {
    for (const [work, since] of this.#open) if (this.#now - since > WORK_MICROS_MAX) this.#open.delete(work);
    return this.#open.size === 0;
  }
}
