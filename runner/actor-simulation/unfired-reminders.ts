/** Notes the reminders that are still set at the end of a run and have never come due. Nothing has tested what they do. */
import type { Caveat } from '../../src/core/run.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';

type Write = Extract<EventBody, { readonly type: 'reminder.write' }>;

const keyOf = ({ actor, name }: Pick<Write, 'actor' | 'name'>): string => `${actor} ${name}`;

export class UnfiredReminders {
  /** The actor of each. */
  readonly #unfired = new Map<string, string>();
  /** The changes of the latest commit of each actor. */
  readonly #committing = new Map<string, Write[]>();
  /** The reminder that each actor is running. If it sets itself again, it repeats. */
  readonly #firing = new Map<string, string>();

  observe(event: TraceEvent): void {
    const body = event.body as EventBody;
    switch (body.type) {
      case 'reminder.fire':
        this.#firing.set(body.actor, body.name);
        return void this.#unfired.delete(keyOf(body));
      case 'invoke.end':
        return void this.#firing.delete(body.actor);
      case 'commit.start':
        return void this.#committing.set(body.actor, []);
      case 'reminder.write':
        return void this.#committing.get(body.actor)?.push(body);
      case 'commit.done':
        for (const write of this.#committing.get(body.actor) ?? []) if (write.commit === body.commit) this.#apply(write);
        return;
      default:
        return;
    }
  }

  #apply(write: Write): void {
    if (write.why === 'set' && this.#firing.get(write.actor) !== write.name) this.#unfired.set(keyOf(write), write.actor);
    else this.#unfired.delete(keyOf(write));
  }

  /** One for each type of actor. */
  caveats(): readonly Caveat[] {
    const types = new Set([...this.#unfired.values()].map((actor) => actor.split(':', 1).join('')));
    return [...types].map((type) => ({
      id: `kelpie/reminder-never-due/${type}`,
      text: `An actor of the type ${type} has a reminder that never came due, so what it does is not tested. In check, sleep past its due time, which may be days away.`,
    }));
  }
}
