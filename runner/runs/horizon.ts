/** Ends a smaller case soon after the moment at which the larger one failed. Most candidates pass, and would run through healing and read-back. */
import type { Micros } from '../../src/core/ports.js';
import type { Run } from '../../src/core/run.js';
import { SECOND } from '../../src/core/time.js';
import type { TraceEvent } from '../../src/core/trace.js';

/** A place in a run. Time alone would not do: on a slower network, the same failure comes later but after no more events. */
export interface Moment extends Pick<Run, 'simMicros' | 'traceEvents'> {
  /** For a failure to converge, whose moment is a distant bound: a run also ends when healing or reading back has lasted so long. */
  readonly patienceMicros?: Micros | undefined;
}

/** Removing a part shifts the rest of a run. */
const LATER_BY = 1.25;
const LATER_BY_MICROS: Micros = SECOND;
const LATER_BY_EVENTS = 100;

export class Horizon {
  /** Whether it has ended the run, whose verdict then says nothing. */
  isPassed = false;
  /** Whether that was because of `patienceMicros`. */
  isStalled = false;
  readonly #simMicros: Micros;
  readonly #traceEvents: number;
  readonly #patienceMicros: Micros;
  #stallsAt: Micros = Number.POSITIVE_INFINITY;

  constructor(failure: Moment) {
    this.#simMicros = failure.simMicros * LATER_BY + LATER_BY_MICROS;
    this.#traceEvents = failure.traceEvents * LATER_BY + LATER_BY_EVENTS;
    this.#patienceMicros = failure.patienceMicros ?? Number.POSITIVE_INFINITY;
  }

  /** For the option of `simulate`. */
  readonly endsAt = ({ at, index, body }: TraceEvent): boolean => {
    if (body.type === 'phase' && 'phase' in body)
      this.#stallsAt = body.phase === 'heal' || body.phase === 'verify' ? at + this.#patienceMicros : Number.POSITIVE_INFINITY;
    this.isStalled ||= at > this.#stallsAt;
    return (this.isPassed ||= this.isStalled || (at > this.#simMicros && index > this.#traceEvents));
  };
}
