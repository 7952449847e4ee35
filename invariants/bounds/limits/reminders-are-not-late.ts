/**
 * A fault delays only the reminders that it meets. One that is set after the last fault has healed is on time again, however long that fault
 * lasted. `periods-are-kept` has the closer bound for an undisturbed cluster.
 */
import { CALENDAR_TYPES, CalendarTime } from '../../shared/calendar-time.js';
import { type Checker, type Invariant, violationAt, type ViolationDetails } from '../../../src/core/invariant.js';
import type { Micros } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { PLACE_MICROS, SILENT_POLLS } from '../../../src/kelpie/tuning.js';
import { KNOB_MAXIMA } from '../../shared/knob-maxima.js';
import { Truth, TRUTH_TYPES } from '../../shared/truth.js';

/** Another node may have to continue the clock first, which takes some polls of up to a second, and two timeouts of the store. */
const LATE_MICROS_MAX: Micros = (SILENT_POLLS + 2) * SECOND + 2 * KNOB_MAXIMA.storeMicros;
/** A node delivers only so many reminders at once. Each keeps its place for some time, and then the node searches for the next. */
const TURN_MICROS_MAX: Micros = PLACE_MICROS + SECOND;
/** While places are free, a reminder delays the next by at most one search, which is a transaction. */
const SEARCH_MESSAGES = 6;
/** If buggify makes a node give the clock up, one poll passes until a node continues it, and its writes take up to another. */
const HANDOVER_MICROS_MAX: Micros = 2 * SECOND;

class RemindersAreNotLateChecker implements Checker {
  comparisons = 0;
  readonly #calendar = new CalendarTime();
  readonly #truth = new Truth();
  /** The delay with which each reminder was last set. */
  readonly #delays = new Map<string, Micros>();
  /** By reminder and the commit that has planned it. */
  readonly #waiting = new Map<string, { readonly event: number; dueMicros: Micros; queuedMicros: Micros }>();
  /** The node that keeps the clock of reminders, and whether its process may have ended without handing the clock over. */
  #keeper = { node: '', isDead: false };
  readonly #searchMicros: Micros;

  constructor(messageMicros: Micros) {
    this.#searchMicros = Math.min(TURN_MICROS_MAX, SEARCH_MESSAGES * messageMicros);
  }

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    const at = this.#calendar.of(event);
    switch (body.type) {
      case 'skip':
        return undefined;
      case 'reminder.set':
        // A node that stops cannot wait for a closer reading of the clock, so it may add the length of an earlier outage.
        if (this.#truth.isStopping(event.node) && this.#truth.hadInRound(['database'])) this.#delays.delete(`${body.actor} ${body.name}`);
        else if (this.#truth.untilMicros(['fault']) <= event.at) this.#delays.set(`${body.actor} ${body.name}`, body.afterMicros);
        return undefined;
      case 'reminder.write': {
        // Counted from here, because the code of the call may have taken long since it set the reminder.
        const key = `${body.actor} ${body.name} ${body.after?.plannedBy}`;
        const delay = body.why === 'set' ? this.#delays.get(`${body.actor} ${body.name}`) : undefined;
        if (delay === undefined) this.#waiting.delete(key);
        else this.#waiting.set(key, { event: event.index, dueMicros: at + delay, queuedMicros: 0 });
        return undefined;
      }
      case 'reminder.find': {
        const key = `${body.actor} ${body.name} ${body.plannedBy}`;
        const set = this.#waiting.get(key);
        this.#waiting.delete(key);
        this.#holdUp(at, body.hasRoom === true ? this.#searchMicros : TURN_MICROS_MAX);
        if (set === undefined) return undefined;
        this.comparisons++;
        if (at - set.dueMicros <= LATE_MICROS_MAX + set.queuedMicros) return undefined;
        const expected = `reminder ${body.name} of ${body.actor} is picked up within ${LATE_MICROS_MAX + set.queuedMicros} us of its due time`;
        const seen = `it is ${at - set.dueMicros} us late, without a fault since it was set`;
        return violationAt(event, expected, seen, undefined, [set.event]);
      }
      case 'choice':
        if (body.site === 'reminder/hand-over') this.#holdUp(at, HANDOVER_MICROS_MAX);
        return this.#learn(event, at);
      case 'reminder.clock':
        this.#keeper = { node: event.node, isDead: false };
        return undefined;
      default:
        return this.#learn(event, at);
    }
  }

  #holdUp(at: Micros, micros: Micros): void {
    for (const set of this.#waiting.values()) if (set.dueMicros <= at) set.queuedMicros += micros;
  }

  #learn(event: TraceEvent, at: Micros): undefined {
    const truth = this.#truth;
    const down = truth.untilMicros(['cluster-down']) > event.at ? truth.latest('cluster-down') : undefined;
    const { type } = event.body;
    const isTroubledStop = type === 'exit' && truth.untilMicros(['fault']) >= (truth.stopOf(event) ?? event).at;
    // A node that the cluster has declared failed registers as a new one, and does not continue its clock.
    const body = bodyOf(event);
    const isFailed = body.type === 'node.register' && body.earlier === 'failed';
    const hasEnded = type === 'kill' || type === 'crash' || isFailed || isTroubledStop;
    if (event.node === this.#keeper.node && hasEnded) this.#keeper.isDead = true;
    truth.observe(event);
    // Time in which all nodes were stopped does not count.
    if (down !== undefined && type === 'node.register')
      for (const set of this.#waiting.values()) set.dueMicros += Math.max(0, Math.min(at - set.dueMicros, event.at - down.at));
    // The successor of a dead keeper first watches its silence, and begins again after each restart.
    if (truth.untilMicros(['fault', 'kill', 'crash', 'pause', ...(this.#keeper.isDead ? (['start'] as const) : [])]) < event.at) return;
    this.#delays.clear();
    this.#waiting.clear();
  }
}

export const remindersAreNotLate: Invariant<EventBody> = {
  id: 'reminders-are-not-late',
  statement:
    'Unless a fault or a queue of other reminders delays it, a node picks up a reminder within seconds of its due time, even right after a long outage.',
  kind: 'always',
  eventTypes: [...CALENDAR_TYPES, ...TRUTH_TYPES, 'reminder.clock', 'reminder.set', 'reminder.write', 'reminder.find'],
  start: (_, messageMicros = Number.POSITIVE_INFINITY) => new RemindersAreNotLateChecker(messageMicros),
};
