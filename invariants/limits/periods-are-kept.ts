/** Periodic work that runs too often wastes the database, and work that runs too rarely makes users wait. Neither gives a wrong answer. */
import { CALENDAR_TYPES, CalendarTime } from '../bookkeeping/calendar-time.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import type { Micros } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { NodeSettings, SETTINGS_TYPES } from '../bookkeeping/node-settings.js';
import { DISTURBANCES, whileUndisturbed } from '../bookkeeping/undisturbed.js';
import type { Checker, Invariant, ViolationDetails } from '../../src/core/invariant.js';

/** The commit of a reminder, and the transactions of two searches. */
const MESSAGES_TO_FIND = 40;
/** The clock of reminders is behind by up to one period on the node that sets, and the search comes up to one later. */
const POLLS_TO_FIND = 3;
/** With fewer places, deliveries of reminders wait for each other. */
const MAILBOX_MIN = 100;

interface Setting {
  event: TraceEvent;
  readonly afterMicros: Micros;
  readonly skippedMicros: Micros;
  /** Absent until it is written. */
  plannedBy?: number | undefined;
}

class PeriodsAreKeptChecker implements Checker {
  readonly #nodes = new NodeSettings();
  readonly #calendar = new CalendarTime();
  readonly #messageMicros: Micros;
  /** Reminders that were set and not found yet. */
  readonly #set = new Map<string, Setting>();

  constructor(messageMicros: Micros) {
    this.#messageMicros = messageMicros;
  }

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    const nodes = this.#nodes;
    switch (body.type) {
      case 'lease.renew': {
        const key = `${body.actor} ${body.token}`;
        const before = nodes.begun(event, key);
        nodes.begin(event, key);
        // A lease joins a renewal of others up to half a period early.
        return nodes.atLeast(before, event, 'waits between two renewals', { setting: 'leaseRenewMicros', times: 1 / 2 });
      }
      case 'skip':
        return void this.#calendar.of(event);
      case 'node.list':
        return nodes.begin(event, 'list');
      case 'activate.start':
        return nodes.begin(event, body.actor);
      case 'claim.lost': {
        const started = body.why === 'elsewhere' ? nodes.begun(event, body.actor) : undefined;
        return started && nodes.atMost(nodes.begun(event, 'list'), started, 'uses a list of nodes', { setting: 'nodeListMicros' });
      }
      case 'reminder.set':
        this.#set.set(`${body.actor} ${body.name}`, { event, afterMicros: body.afterMicros, skippedMicros: this.#calendar.skippedMicros });
        return undefined;
      case 'reminder.write': {
        // The code of the call may have taken long since it set the reminder.
        const set = this.#set.get(`${body.actor} ${body.name}`);
        if (set !== undefined) Object.assign(set, { event, plannedBy: body.after?.plannedBy });
        return undefined;
      }
      case 'rollback':
        this.#set.clear();
        return undefined;
      case 'reminder.find': {
        const set = this.#set.get(`${body.actor} ${body.name}`);
        // An earlier reminder of this name may still come due.
        if (set?.plannedBy !== body.plannedBy) return undefined;
        this.#set.delete(`${body.actor} ${body.name}`);
        if (nodes.of(event, 'mailbox') < MAILBOX_MIN) return undefined;
        const bound = {
          setting: 'reminderPollMicros',
          times: POLLS_TO_FIND,
          plus: set.afterMicros - (this.#calendar.skippedMicros - set.skippedMicros) + MESSAGES_TO_FIND * this.#messageMicros,
        };
        return nodes.atMost(set.event, event, 'leaves a reminder waiting', bound);
      }
      default:
        return nodes.observe(event);
    }
  }
}

export const periodsAreKept: Invariant<EventBody> = {
  id: 'periods-are-kept',
  statement: 'Before the first fault, a node does not renew leases too often, use an outdated list of nodes, or find reminders late.',
  kind: 'always',
  eventTypes: [
    ...SETTINGS_TYPES,
    ...DISTURBANCES,
    ...CALENDAR_TYPES,
    'lease.renew',
    'node.list',
    'activate.start',
    'claim.lost',
    'reminder.set',
    'reminder.write',
    'rollback',
    'reminder.find',
  ],
  start: (_, messageMicros) => whileUndisturbed(messageMicros, (micros) => new PeriodsAreKeptChecker(micros)),
};
