/** Ends a smaller case soon after the moment at which the larger one failed. Most candidates pass, and would run through healing and read-back. */
import type { Micros } from '../../src/core/ports.js';
import type { Run } from '../../src/core/run.js';
import { SECOND } from '../../src/core/time.js';
import type { TraceEvent } from '../../src/core/trace.js';

/** A place in a run. Time alone would not do: on a slower network, the same failure comes later but after no more events. */
export type Moment = Pick<Run, 'simMicros' | 'traceEvents'>;

/** Removing a part shifts the rest of a run. */
const LATER_BY = 1.25;
const LATER_BY_MICROS: Micros = SECOND;
const LATER_BY_EVENTS = 100;

export class Horizon {
  /** Whether it has ended the run, whose verdict then says nothing. */
  isPassed = false;
  readonly #simMicros: Micros;
  readonly #traceEvents: number;

  constructor(failure: Moment) {
    this.#simMicros = failure.simMicros * LATER_BY + LATER_BY_MICROS;
    this.#traceEvents = failure.traceEvents * LATER_BY + LATER_BY_EVENTS;
  }

  /** For the option of `simulate`. */
  readonly endsAt = ({ at, index }: TraceEvent): boolean => (this.isPassed ||= at > this.#simMicros && index > this.#traceEvents);
}
