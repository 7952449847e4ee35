/**
 * One instance for each reminder of each actor, by its name. The `before` of a write says whether a reminder was stored, which is compared with
 * the model.
 */
import type { TraceEvent } from '../../src/core/trace.js';
import type { Instances, Mapping, Observation } from '../../src/core/mapping.js';
import { type BodyOf, isNewestHolder, type Projection, projectEvents, stateIs, step } from '../projection.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';

const EVENT_TYPES = [
  'activate.load',
  'reminder.fire',
  'reminder.write',
  'commit.start',
  'commit.done',
  'commit.resolved',
  'rollback',
] as const;
type Type = (typeof EVENT_TYPES)[number];

const FIRE = step('Fire');
const DONE = step('Done');
const REFUSE = step('Refuse');
const CRASH = step('Crash');
/** A new activation interrupts what the last one did, if that was anything. */
const TAKEOVER: Observation = { key: 'Takeover', steps: [{ action: 'Takeover' }], still: ({ phase }) => phase === 'Idle' };
const STORED = stateIs('the reminder is stored', ({ stored }) => stored !== 'None');
const NOT_STORED = stateIs('no reminder is stored', ({ stored }) => stored === 'None');

interface Reminder {
  readonly instance: string;
  /** The commit that is under way and changes this reminder. */
  commit: string | undefined;
}

interface Actor {
  newestToken: number;
  /** The node that has the actor. */
  node: string;
  /** Its latest commit, and those that were rolled back. */
  commit?: string;
  readonly refused: Set<string | undefined>;
  /** By name. */
  readonly reminders: Map<string, Reminder>;
}

class Reminders implements Projection<Type> {
  readonly #instances: Instances;
  readonly #actors = new Map<string, Actor>();

  constructor(instances: Instances) {
    this.#instances = instances;
  }

  observe(body: BodyOf<Type>, { node }: TraceEvent): void {
    const actor = this.#actors.getOrInsertComputed(
      body.actor,
      (): Actor => ({ newestToken: 0, node, refused: new Set(), reminders: new Map() }),
    );
    if (body.type === 'activate.load') {
      if (!isNewestHolder(actor, body.token)) return;
      actor.node = node;
      return this.#endOf(actor, () => true, TAKEOVER);
    }
    if (body.token !== actor.newestToken) return;
    switch (body.type) {
      case 'reminder.fire':
        return this.#instances.see(this.#reminder(actor, body).instance, FIRE);
      case 'commit.start':
        actor.commit = body.commit;
        return;
      case 'reminder.write': {
        // One read of a commit may end after another has failed it. Its write is never sent.
        if (actor.refused.has(body.commit)) return;
        const reminder = this.#reminder(actor, body);
        reminder.commit = body.commit;
        this.#instances.see(reminder.instance, body.before === null ? NOT_STORED : STORED);
        return this.#instances.see(reminder.instance, step('Send', body.why));
      }
      case 'commit.done':
        return this.#endOf(actor, ({ commit }) => commit === body.commit, DONE);
      case 'commit.resolved':
        if (body.applied) this.#endOf(actor, ({ commit }) => commit === body.commit, DONE);
        return;
      case 'rollback':
        actor.refused.add(actor.commit);
        return this.#endOf(actor, ({ commit }) => commit !== undefined, REFUSE);
      default:
    }
  }

  processEnded(node: string): void {
    for (const actor of this.#actors.values()) {
      if (actor.node !== node) continue;
      actor.node = '';
      this.#endOf(actor, () => true, CRASH);
    }
  }

  #reminder(actor: Actor, { actor: key, name }: { readonly actor: string; readonly name: string }): Reminder {
    return actor.reminders.getOrInsertComputed(name, () => ({ instance: `${name} of ${key}`, commit: undefined }));
  }

  #endOf(actor: Actor, isMeant: (reminder: Reminder) => boolean, observation: Observation): void {
    for (const reminder of actor.reminders.values()) if (isMeant(reminder)) this.#end(reminder, observation);
  }

  #end(reminder: Reminder, observation: Observation): void {
    reminder.commit = undefined;
    this.#instances.see(reminder.instance, observation);
  }
}

export const mapping: Mapping<EventBody['type']> = {
  module: 'KelpieReminders',
  hidden: ['BecomeDue', 'Find', 'Fail', 'Apply'],
  ...projectEvents(EVENT_TYPES, (instances) => new Reminders(instances)),
};
