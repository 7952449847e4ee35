/**
 * A clock that the nodes of a cluster keep together in the database. It measures how long something stored has been there, over restarts
 * and on any node, where monotonic clocks end with their process and wall clocks jump. It never runs faster than real time, and stands
 * still while no node runs.
 *
 * A node that finds the reading unchanged since it last looked adds the time between, because nobody else can have counted that time.
 */
import type { Clock, Micros, Timer, Transaction } from '../../core/ports.js';
import { KelpieError } from '../values/errors.js';
import { registryKeys } from './keys.js';
import { clockRecord } from './records.js';

/** Runs the body in a transaction, again after each conflict. Rejects with a `KelpieError`. */
export type ChangeClock = <T>(body: (transaction: Transaction) => Promise<T>) => Promise<{ readonly value: T }>;

export interface ClockListener {
  /** This node has moved the clock. No other node reports the same stretch of time. */
  advanced(fromMicros: Micros, toMicros: Micros): void;
  failed(error: KelpieError): void;
}

const TICK_MICROS_MIN: Micros = 100_000;
const TICK_MICROS_MAX: Micros = 60_000_000;
/** Ticks in the shortest time that is measured. Durations are measured up to four ticks too short. */
const TICKS_PER_MEASURE = 16;
/** Longest time that one tick adds, in ticks. */
const STEP_TICKS_MAX = 2;

export class ClusterClock {
  readonly #clock: Clock;
  #tickMicros = TICK_MICROS_MAX;
  /** The reading that this node saw last, and a moment on its monotonic clock when it was the current one. */
  #seen: { readonly micros: Micros; readonly at: Micros } | undefined;
  #timer: Timer | undefined;
  #closed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Makes the clock fine enough to measure this duration. */
  measure(micros: Micros): void {
    const tick = Math.max(TICK_MICROS_MIN, Math.floor(micros / TICKS_PER_MEASURE));
    this.#tickMicros = Math.min(this.#tickMicros, tick);
  }

  /** A stamp for something that is stored now; undefined until this node has read the clock. */
  stamp(): Micros | undefined {
    if (this.#seen === undefined) return undefined;
    // Other nodes may have added this much since, with a step that began before this node looked, and another may begin before the stamp.
    return this.#seen.micros + (this.#clock.monotonicMicros() - this.#seen.at) + 2 * STEP_TICKS_MAX * this.#tickMicros;
  }

  /** Time that has certainly passed since the stamp. */
  since(stamp: Micros): Micros {
    return this.#seen === undefined ? 0 : Math.max(0, this.#seen.micros - stamp);
  }

  /** Reads the clock, and advances it regularly from then on until `close`. */
  async start(change: ChangeClock, listener?: ClockListener): Promise<void> {
    try {
      await this.#tick(change, listener);
    } catch (error) {
      // Without a reading nothing expires. A later tick may find the database again.
      if (!(error instanceof KelpieError)) throw error;
      if (!this.#closed) listener?.failed(error);
    }
    if (!this.#closed) this.#timer = this.#clock.after(this.#tickMicros, () => void this.start(change, listener));
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
  }

  async #tick(change: ChangeClock, listener: ClockListener | undefined): Promise<void> {
    const before = this.#seen;
    const { value } = await change(async (transaction) => {
      const micros = clockRecord.decode(await transaction.get(registryKeys.clock))?.micros ?? 0;
      if (before?.micros !== micros) return { micros, at: undefined };
      const at = this.#clock.monotonicMicros();
      const now = { micros: micros + Math.min(at - before.at, STEP_TICKS_MAX * this.#tickMicros), at };
      transaction.set(registryKeys.clock, clockRecord.encode({ micros: now.micros }));
      return now;
    });
    this.#seen = { micros: value.micros, at: value.at ?? this.#clock.monotonicMicros() };
    if (before !== undefined && value.at !== undefined) listener?.advanced(before.micros, value.micros);
  }
}
