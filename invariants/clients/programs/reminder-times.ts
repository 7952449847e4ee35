/**
 * What the reference model needs to know of the time of reminders. Their clock is in no event, but a reminder that is found has come due, and
 * the clock has run since. A node knows that clock only roughly, and not at all during a fault.
 */
import { type Knobs, violationAt, type ViolationDetails } from '../../../src/core/invariant.js';
import type { Micros } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { limits } from '../../../src/kelpie/tuning.js';
import { DRIFT_ONE_IN } from '../../shared/node-settings.js';
import { anyBodyOf } from './program-events.js';
import { Truth } from '../../shared/truth.js';

/** After a fault, a transaction that it has delayed may still bring an old time. */
const AFTERMATH_MICROS: Micros = 5 * SECOND;
/** The two transactions that write and read the clock. */
const MESSAGES = 16;
/** The shortest pause after the first failure, since half of a pause is random. */
const PAUSE_MICROS_MIN: Micros = limits.REMINDER_PAUSE_MICROS_MIN / 2;

export class ReminderTimes {
  /** By how much a node's knowledge of the clock may be behind. */
  readonly #lagMicros: Micros;
  readonly #truth = new Truth();
  /** By actor and request: when a due time was first found. */
  readonly #found = new Map<string, Micros>();
  readonly #failures = new Map<string, { readonly event: TraceEvent; readonly failures: number }>();

  constructor({ reminderPollMicros = SECOND }: Knobs, messageMicros: Micros | undefined) {
    this.#lagMicros = messageMicros === undefined ? Number.POSITIVE_INFINITY : 2 * reminderPollMicros + MESSAGES * messageMicros;
  }

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = anyBodyOf(event);
    switch (body.type) {
      case 'reminder.clock':
        // The clock may lose time when another node continues it.
        this.#found.clear();
        this.#failures.clear();
        return undefined;
      case 'reminder.write':
        if (body.why === 'retry' && body.after !== null && this.#isCalm(event)) {
          this.#failures.set(`${body.actor} ${body.name} ${body.after.plannedBy}`, { event, failures: body.after.failures });
        }
        return undefined;
      case 'reminder.find': {
        const key = `${body.actor} ${body.request}`;
        if (!this.#found.has(key)) this.#found.set(key, event.at);
        return undefined;
      }
      case 'reminder.fail':
        // The next write of this reminder plans its pause.
        return void this.#failures.delete(`${body.actor} ${body.name} ${body.plannedBy}`);
      case 'reminder.fire':
        return this.#judgePause(event, `${body.actor} ${body.name} ${body.plannedBy}`, `reminder ${body.name} of ${body.actor}`);
      default:
        return void this.#truth.observe(event);
    }
  }

  /** By how long the node of this event must know that the due time of this request has passed. */
  lateMicros(event: TraceEvent, actor: string, request: string | null): Micros {
    const foundAt = this.#found.get(`${actor} ${request}`);
    return foundAt === undefined || !this.#isCalm(event) ? 0 : Math.max(0, this.#atLeast(event.at - foundAt));
  }

  /** Whether all has been calm since some time before this event. */
  #isCalm({ at }: TraceEvent): boolean {
    return at >= this.#truth.untilMicros(['slowing-fault', 'kill', 'pause', 'restart']) + AFTERMATH_MICROS;
  }

  #atLeast(micros: Micros): Micros {
    return micros - Math.ceil(micros / DRIFT_ONE_IN) - this.#lagMicros;
  }

  #judgePause(event: TraceEvent, key: string, what: string): ViolationDetails | undefined {
    const failure = this.#failures.get(key);
    if (failure === undefined || !this.#isCalm(failure.event)) return undefined;
    const pauseMicros = PAUSE_MICROS_MIN * 2 ** (failure.failures - 1);
    const waitedMicros = event.at - failure.event.at;
    if (waitedMicros >= this.#atLeast(pauseMicros)) return undefined;
    const expected = `${what} pauses for about ${pauseMicros} us or longer after failure ${failure.failures}`;
    return violationAt(event, expected, `it runs again after ${waitedMicros} us`, undefined, [failure.event.index]);
  }
}
