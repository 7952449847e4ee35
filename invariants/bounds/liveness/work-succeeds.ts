/**
 * A system that refuses every request breaks no safety invariant. So without faults, which means before the first fault and after healing,
 * valid requests must succeed. A final refusal needs a cause in the request itself. A retriable one is allowed only for a bounded time, or
 * while other operations are served.
 */
import type { Micros } from '../../../src/core/ports.js';
import { bodyOf, type EventBody, type OperationEvent } from '../../../src/kelpie/events/kelpie-events.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { KNOB_MAXIMA } from '../../shared/knob-maxima.js';
import { faultlessMicros, recoveryMicros } from '../../shared/recovery-time.js';
import { REFUSALS } from '../../shared/refusals.js';
import { type ViolationDetails, violationAt, type Checker, type Knobs, type Invariant } from '../../../src/core/invariant.js';
import { type Cause } from '../../shared/causes.js';
import { Truth, TRUTH_TYPES } from '../../shared/truth.js';

/** A scenario may also kill or pause a process itself. */
const FAULTS: readonly Cause[] = ['fault', 'kill', 'pause'];

/** Operations under way at once from which nearly every batch of messages has a late one, which holds up all behind it. */
const CROWD = 20;
/** So in a crowd each transaction of a first call may be slow: list of nodes, a claim on each of two nodes, load, look-up and commit. */
const crowdMicros = ({ storeMicros = KNOB_MAXIMA.storeMicros }: Knobs): Micros => 6 * storeMicros;

/**
 * Bound while a log is full. Ended entries are kept for a promised time, so that a repeated request gets the same response. Then they are
 * cleaned up.
 */
const fullLogMicros = ({ walKeptMicros = 0, ...knobs }: Knobs): Micros => walKeptMicros + faultlessMicros(knobs);

type Invocation = Extract<OperationEvent, { readonly type: 'op.invoke' }>;

interface OpenOperation {
  readonly invocation: Invocation;
  readonly at: Micros;
  /** Indices of its invocation and of its call, from which a report learns the actor. */
  readonly events: number[];
  /** Those that it has called. Its `writes` may name them otherwise, as they do for agents. */
  readonly actors: string[];
}

/** The last operation that a target served. */
interface Served {
  readonly op: string | undefined;
  readonly at: Micros;
  /** When the target last served another operation before. */
  readonly otherAt: Micros | undefined;
}

class WorkSucceedsChecker implements Checker {
  comparisons = 0;
  readonly #knobs: Knobs;
  readonly #truth = new Truth();
  readonly #open = new Map<string, OpenOperation>();
  /** The operation that the event with each index started. */
  readonly #startedBy = new Map<number, string>();
  /** The operation that each request belongs to. */
  readonly #requests = new Map<string, string>();
  readonly #served = new Map<string, Served>();
  /** When any operation was served last. */
  #lastServedAt: Micros | undefined;
  /** When an operation last began in a crowd. */
  #crowdAt = Number.NEGATIVE_INFINITY;
  #violation: ViolationDetails | undefined;

  constructor(knobs: Knobs) {
    this.#knobs = knobs;
  }

  observe(event: TraceEvent): ViolationDetails | undefined {
    this.#truth.observe(event);
    const body = bodyOf(event);
    switch (body.type) {
      case 'op.invoke':
        this.#open.set(body.op, { invocation: body, at: event.at, events: [event.index], actors: [] });
        if (this.#open.size >= CROWD) this.#crowdAt = event.at;
        this.#startedBy.set(event.index, body.op);
        return undefined;
      case 'client.invoke': {
        const op = this.#startedBy.get(event.cause);
        if (op === undefined) return undefined;
        this.#requests.set(body.request, op);
        this.#open.get(op)?.events.push(event.index);
        this.#open.get(op)?.actors.push(body.actor);
        return undefined;
      }
      case 'invoke.end':
        // The actor has served this request, even if its client no longer waits. After a retriable failure the request runs again.
        if (body.outcome === 'ok' || REFUSALS.get(body.outcome)?.kind === 'final')
          this.#serve(body.actor, this.#requests.get(body.request), event.at);
        return undefined;
      case 'invoke.code-end':
      case 'invoke.overrun':
        // Until now the actor was busy with slow code of another call.
        this.#lastServedAt = event.at;
        this.#serve(body.actor, undefined, event.at);
        return undefined;
      case 'message.end':
        // An agent has served this message, even if its client no longer waits.
        this.#lastServedAt = event.at;
        return undefined;
      case 'op.ok': {
        const { writes } = this.#open.get(body.op)?.invocation ?? { writes: [] };
        this.#open.delete(body.op);
        if (this.#faultFreeSince(event.at) !== undefined) this.comparisons++;
        this.#lastServedAt = event.at;
        for (const target of [...writes, ...(body.shows === undefined ? [] : [body.shows.target])]) this.#serve(target, body.op, event.at);
        return undefined;
      }
      case 'op.fail':
      case 'op.info': {
        const open = this.#open.get(body.op);
        this.#open.delete(body.op);
        const violation = open === undefined ? undefined : this.#judge(event, open, body.code);
        // Before the first fault the fault budget does not matter, so the violation is reported at once.
        if (!this.#truth.had(FAULTS)) return violation;
        this.#violation ??= violation;
        return undefined;
      }
      default:
        return undefined;
    }
  }

  finish(): ViolationDetails | undefined {
    return this.#violation;
  }

  #judge(event: TraceEvent, { invocation, at: invokedAt, events, actors }: OpenOperation, code: string): ViolationDetails | undefined {
    const { op, kind, client, refusals = [] } = invocation;
    const refusal = REFUSALS.get(code);
    const faultFreeSince = this.#faultFreeSince(invokedAt);
    if (refusal === undefined || faultFreeSince === undefined || refusals.includes(code)) return undefined;
    this.comparisons++;
    const operation = `${kind} ${op} of ${client}`;
    const seen = `it fails with ${code}, which is justified only if ${refusal.cause}`;
    if (refusal.kind === 'final') {
      if (faultFreeSince > invokedAt) return undefined;
      return violationAt(event, `${operation} succeeds, because there was no fault since its invocation`, seen, undefined, events);
    }
    // A buggify point is legal but may cost time, for example if it gives up a lease. Buggify ends with healing.
    if (!this.#truth.hadInRound(FAULTS) && this.#truth.hadInRound(['buggify'])) return undefined;
    const durationMicros = event.at - Math.max(faultFreeSince, this.#truth.untilMicros(['cluster-down']));
    // Each further target is another call in a row.
    const furtherMicros = Math.max(0, invocation.writes.length - 1) * faultlessMicros(this.#knobs);
    const boundMicros = Math.max(this.#boundMicros(code) + furtherMicros, this.#crowdAt >= invokedAt ? crowdMicros(this.#knobs) : 0);
    if (durationMicros < boundMicros || this.#servedOthersSince(faultFreeSince, invocation, actors)) return undefined;
    return violationAt(
      event,
      `${operation} succeeds within ${boundMicros} us without faults`,
      `${seen}; ${durationMicros} us have passed`,
      undefined,
      events,
    );
  }

  /** When the time without faults started for something that began then. Undefined between the first fault of a round and its healing. */
  #faultFreeSince(beganMicros: Micros): Micros | undefined {
    const healedMicros = this.#truth.had(FAULTS) ? this.#truth.healedMicros(FAULTS) : beganMicros;
    return healedMicros === undefined ? undefined : Math.max(beganMicros, healedMicros);
  }

  #serve(target: string, op: string | undefined, at: Micros): void {
    const last = this.#served.get(target);
    this.#served.set(target, { op, at, otherAt: last?.op === op ? last?.otherAt : last?.at });
  }

  #boundMicros(code: string): Micros {
    // A slow message may let a lease expire without a fault. The actor must then be claimed again.
    const isFaultless = !this.#truth.had([...FAULTS, 'lease.expire-local']);
    const bound = isFaultless ? faultlessMicros(this.#knobs) : recoveryMicros(this.#knobs);
    return code === 'overloaded' ? Math.max(bound, fullLogMicros(this.#knobs)) : bound;
  }

  /**
   * Whether the targets of the operation have served others since then. A read names its target only when it succeeds, so any target
   * counts.
   */
  #servedOthersSince(since: Micros, { op, writes }: Invocation, actors: readonly string[]): boolean {
    const otherAt = (served: Served | undefined): Micros | undefined => (served?.op === op ? served.otherAt : served?.at);
    const times = writes.length === 0 ? [this.#lastServedAt] : [...writes, ...actors].map((target) => otherAt(this.#served.get(target)));
    return times.some((at) => at !== undefined && at >= since);
  }
}

export const workSucceeds: Invariant<EventBody> = {
  id: 'work-succeeds',
  statement: 'Without faults valid requests succeed within a bounded time: they are neither refused without a cause nor delayed forever.',
  kind: 'eventually',
  eventTypes: [
    ...TRUTH_TYPES,
    'op.invoke',
    'client.invoke',
    'invoke.end',
    'invoke.code-end',
    'invoke.overrun',
    'message.end',
    'op.ok',
    'op.fail',
    'op.info',
  ],
  start: (knobs = {}) => new WorkSucceedsChecker(knobs),
};
