/** The calendar of a run, and the time limits of its phases, which grow while a scenario lets days pass. */
import type { Calendar } from '../../core/calendar.js';
import type { Micros } from '../../core/ports.js';
import type { TraceEvent, TraceListener } from '../../core/trace.js';
import type { NodeClock } from '../hosts/clock.js';
import type { Kernel } from '../kernel/kernel.js';

export class SimCalendar implements Calendar {
  skippedMicros: Micros = 0;
  readonly #kernel: Kernel;
  readonly #clocks = new Set<NodeClock>();
  readonly #listeners: TraceListener[] = [];
  #extendedMicros: Micros = 0;
  #movedMicros: Micros = 0;
  #excusedMicros: Micros = 0;
  #excusedUntil: Micros = 0;

  constructor(kernel: Kernel) {
    this.#kernel = kernel;
  }

  /** A machine that starts after a skip has the same date as the others. */
  add(clock: NodeClock): void {
    if (!this.#clocks.has(clock)) clock.moveEpoch(this.#movedMicros);
    if (this.skippedMicros !== 0 && !this.#clocks.has(clock)) clock.jumpWall(this.#kernel.now(), this.skippedMicros);
    this.#clocks.add(clock);
  }

  skip(micros: Micros): void {
    if (!Number.isSafeInteger(micros) || micros <= 0) throw new RangeError(`a skip takes whole microseconds from 1, not ${micros}`);
    this.skippedMicros += micros;
    for (const clock of this.#clocks) clock.jumpWall(this.#kernel.now(), micros);
    this.#kernel.emit(undefined, { type: 'skip', micros });
  }

  /** For a run that takes place before the usual date. Call it before any host starts. */
  setBack(micros: Micros): void {
    this.skippedMicros -= micros;
    for (const clock of this.#clocks) clock.jumpWall(this.#kernel.now(), -micros);
  }

  /** Makes it this time of day now. Call it before any program has read a clock. */
  setTimeOfDay(micros: Micros): void {
    const change = micros - this.#kernel.now() - this.#movedMicros;
    this.#movedMicros += change;
    for (const clock of this.#clocks) clock.moveEpoch(change);
  }

  extendLimit(micros: Micros): void {
    this.#extendedMicros += micros;
    this.#kernel.simMicrosMax += micros;
  }

  /** The next so many microseconds count towards no limit. Calls may overlap. */
  excuse(micros: Micros): void {
    const added = Math.max(0, micros - this.excusedMicrosLeft);
    this.#excusedUntil = Math.max(this.#excusedUntil, this.#kernel.now() + micros);
    this.#excusedMicros += added;
    this.extendLimit(added);
  }

  get excusedMicrosLeft(): Micros {
    return Math.max(0, this.#excusedUntil - this.#kernel.now());
  }

  /** How much excused time has passed. */
  get excusedMicros(): Micros {
    return this.#excusedMicros - this.excusedMicrosLeft;
  }

  observe(listener: TraceListener): void {
    this.#listeners.push(listener);
  }

  notify(event: TraceEvent): void {
    for (const listener of this.#listeners) listener(event);
  }

  /** Calls back after this time, and after all that `extendLimit` adds meanwhile. */
  limit(micros: Micros, what: string, reached: () => void): void {
    const before = this.#extendedMicros;
    this.#kernel.after(micros, undefined, what, () => {
      if (this.#extendedMicros === before) reached();
      else this.limit(this.#extendedMicros - before, what, reached);
    });
  }
}
