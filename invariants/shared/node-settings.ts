/** The settings of a running node, and how long it takes between two of its events. Faults may restart a node with other settings than the drawn ones. */
import { bodyOf } from '../../src/kelpie/events/kelpie-events.js';
import type { Micros, NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { type ViolationDetails, violationAt } from '../../src/core/invariant.js';
import { DEADLINE_GRAIN_MICROS } from '../../src/kelpie/tuning.js';
import { withMargin } from './margin.js';

/** A monotonic clock is off by less than one part in this many, also beyond the fault budget. */
export const DRIFT_ONE_IN = 10;
/** Deadlines are rounded up, and the events of the world by up to 5 ms. */
const GRAIN_MICROS: Micros = DEADLINE_GRAIN_MICROS + 20_000;

/** A time that follows from a setting: `times` its value, and `plus`. */
export interface Bound {
  readonly setting: string;
  /** Where the setting of another node counts. */
  readonly value?: number;
  readonly times?: number;
  readonly plus?: Micros;
}

export class NodeSettings {
  /** How often a time was compared with a setting. */
  comparisons = 0;
  readonly #settings = new Map<NodeId, Readonly<Record<string, number>>>();

  observe(event: TraceEvent): undefined {
    const body = bodyOf(event);
    if (body.type === 'node.settings') this.#settings.set(event.node, { ...this.#settings.get(event.node), ...body.settings });
  }

  /** NaN where the node has not reported it, so that no comparison is true. */
  of({ node }: TraceEvent, setting: string): number {
    return this.#settings.get(node)?.[setting] ?? Number.NaN;
  }

  /** The lowest value among all nodes. */
  least(setting: string): number {
    return Math.min(...[...this.#settings.values()].map((settings) => settings[setting] ?? Number.POSITIVE_INFINITY));
  }

  /** @param what completes "n1 ... for at most". */
  atMost(from: TraceEvent | undefined, to: TraceEvent, what: string, bound: Bound): ViolationDetails | undefined {
    const micros = this.#micros(to, bound);
    if (from !== undefined && !Number.isNaN(micros)) this.comparisons++;
    const isLate = from !== undefined && to.at - from.at > withMargin(micros);
    return isLate ? broken(from, to, `${what} for at most ${micros} us`, bound) : undefined;
  }

  /** @param what completes "n1 ... for at least". */
  atLeast(from: TraceEvent | undefined, to: TraceEvent, what: string, bound: Bound): ViolationDetails | undefined {
    const micros = this.#micros(to, bound);
    if (from !== undefined && !Number.isNaN(micros)) this.comparisons++;
    const isEarly = from !== undefined && to.at - from.at < micros - micros / DRIFT_ONE_IN - GRAIN_MICROS;
    return isEarly ? broken(from, to, `${what} for at least ${micros} us`, bound) : undefined;
  }

  #micros(event: TraceEvent, { setting, value = this.of(event, setting), times = 1, plus = 0 }: Bound): Micros {
    return Math.round(times * value) + plus;
  }
}

const broken = (from: TraceEvent, to: TraceEvent, expected: string, { setting }: Bound): ViolationDetails =>
  violationAt(to, `${to.node} ${expected}`, `it ignores ${setting}: ${to.at - from.at} us have passed`, undefined, [from.index]);
