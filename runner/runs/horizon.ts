/** Ends a smaller case soon after the moment at which the larger one failed. Most candidates pass, and would run through healing and read-back. */
import type { Micros } from '../../src/core/ports.js';
import type { Run, Verdict } from '../../src/core/run.js';
import { SECOND } from '../../src/core/time.js';
import type { TraceEvent } from '../../src/core/trace.js';

/** A place in a run. Time alone would not do: on a slower network, the same failure comes later but after no more events. */
export interface Moment extends Pick<Run, 'simMicros' | 'traceEvents'> {
  /** For a failure to converge, whose moment is a distant bound: a run also ends when this phase has lasted so long. It then reports its `Stall`. */
  readonly patience?: { readonly phase?: string; readonly micros: Micros } | undefined;
}

/** What a run was still doing when it ended without converging. */
export interface Stall {
  readonly phase: string;
  /** The types of its last events. */
  readonly recent: readonly string[];
  /** Those of them that it has repeated for long, without a pause. */
  readonly repeats: readonly string[];
}

/** For a `Stall`. Retries wait for less than such a pause. */
const PAUSE_MICROS: Micros = 15 * SECOND;
const LONG_MICROS: Micros = 3 * PAUSE_MICROS;

/** Removing a part shifts the rest of a run. */
const LATER_BY = 1.25;
const LATER_BY_MICROS: Micros = SECOND;
const LATER_BY_EVENTS = 100;

export class Horizon {
  /** Whether it has ended the run, whose verdict then says nothing. */
  isPassed = false;
  readonly #simMicros: Micros;
  readonly #traceEvents: number;
  readonly #patience: Moment['patience'];
  /** By the type of event: its first and its last time since a pause. */
  readonly #streaks = new Map<string, { readonly first: Micros; last: Micros }>();
  #phase = '';
  #stallsAt: Micros = Number.POSITIVE_INFINITY;
  #now: Micros = 0;

  constructor(failure: Moment) {
    this.#simMicros = failure.simMicros * LATER_BY + LATER_BY_MICROS;
    this.#traceEvents = failure.traceEvents * LATER_BY + LATER_BY_EVENTS;
    this.#patience = failure.patience;
  }

  /** For the option of `simulate`. */
  readonly endsAt = (event: TraceEvent): boolean => {
    const { at, index } = event;
    if (this.#patience !== undefined) this.#watch(event, this.#patience);
    return (this.isPassed ||= at > this.#stallsAt || (at > this.#simMicros && index > this.#traceEvents));
  };

  #watch({ at, body }: TraceEvent, patience: NonNullable<Moment['patience']>): void {
    this.#now = at;
    const streak = this.#streaks.get(body.type);
    if (streak === undefined || at - streak.last > PAUSE_MICROS) this.#streaks.set(body.type, { first: at, last: at });
    else streak.last = at;
    if (body.type !== 'phase' || !('phase' in body)) return;
    this.#phase = String(body.phase);
    this.#stallsAt = this.#phase === patience.phase ? at + patience.micros : Number.POSITIVE_INFINITY;
  }

  /** Undefined without `Moment.patience`, and unless that or the bound has ended the run. */
  stallOf(verdict: Verdict): Stall | undefined {
    if (this.#patience === undefined || (verdict !== 'liveness' && this.#now <= this.#stallsAt)) return undefined;
    const recent = [...this.#streaks].filter(([, { last }]) => this.#now - last <= PAUSE_MICROS);
    const repeats = recent.filter(([, { first }]) => this.#now - first >= LONG_MICROS);
    return { phase: this.#phase, recent: recent.map(([type]) => type), repeats: repeats.map(([type]) => type) };
  }
}
