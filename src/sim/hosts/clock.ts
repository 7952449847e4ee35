/**
 * The clocks of a machine, as functions of simulated time. The wall clock may be skewed, drift, jump and freeze. The monotonic clock may
 * drift but never goes backwards. Clocks belong to the machine and survive its processes.
 */
import type { Micros } from '../../core/ports.js';

/** Wall time at simulated time zero: 2026-01-01T00:00:00Z. */
export const WALL_EPOCH_MICROS: Micros = 1_767_225_600_000_000;

const MILLION = 1_000_000;

export class NodeClock {
  readonly #monotonicStart: Micros;
  /** Simulated time at which the current rate began, and the values of both clocks at that time. */
  #since: Micros = 0;
  #runningThen: Micros = 0;
  #wallThen: Micros;
  /** The true wall time at simulated time zero. */
  #epoch = WALL_EPOCH_MICROS;
  #driftPpm = 0;
  #wallFrozen = false;
  /** The extremes of the wall clock's error until `#since`. */
  #aheadMax: Micros = 0;
  #behindMax: Micros = 0;

  /** @param monotonicStart Start value of the monotonic clock. Like uptime, it differs between machines. */
  constructor(monotonicStart: Micros) {
    this.#monotonicStart = monotonicStart;
    this.#wallThen = WALL_EPOCH_MICROS;
  }

  monotonicMicros(now: Micros): Micros {
    return this.#monotonicStart + this.runningMicros(now);
  }

  /** How far the monotonic clock has advanced in this run. Unlike its reading, this is a small integer, which V8 need not allocate. */
  runningMicros(now: Micros): Micros {
    return this.#runningThen + this.#elapsed(now);
  }

  wallMicros(now: Micros): Micros {
    return this.#wallFrozen ? this.#wallThen : this.#wallThen + this.#elapsed(now);
  }

  /** True time until the monotonic clock has advanced by `micros`, rounded up. */
  trueMicrosFor(micros: Micros): Micros {
    return this.#driftPpm === 0 ? micros : Math.ceil((micros * MILLION) / (MILLION + this.#driftPpm));
  }

  /** The most that the wall clock has been ahead of true time so far, and behind it. The error is linear since the last change. */
  errorBounds(now: Micros): { readonly ahead: Micros; readonly behind: Micros } {
    const errors = [this.#wallThen - this.#epoch - this.#since, this.wallMicros(now) - this.#epoch - now];
    return { ahead: Math.max(this.#aheadMax, ...errors), behind: Math.max(this.#behindMax, -Math.min(...errors)) };
  }

  /** Lets the run begin later than usual. Unlike a jump, that is no error of the clock. */
  moveEpoch(micros: Micros): void {
    this.#epoch += micros;
    this.#wallThen += micros;
  }

  /** Moves the wall clock. The monotonic clock is not affected. */
  jumpWall(now: Micros, micros: Micros): void {
    this.#rebase(now);
    this.#wallThen += micros;
  }

  /** From now on both clocks gain this many parts per million, or lose if it is negative. */
  setDrift(now: Micros, partsPerMillion: number): void {
    this.#rebase(now);
    this.#driftPpm = partsPerMillion;
  }

  setWallFrozen(now: Micros, frozen: boolean): void {
    this.#rebase(now);
    this.#wallFrozen = frozen;
  }

  #elapsed(now: Micros): Micros {
    const passed = now - this.#since;
    // The product stays below 2^53 for 100 simulated days at the largest permitted drift.
    return this.#driftPpm === 0 ? passed : passed + Math.floor((passed * this.#driftPpm) / MILLION);
  }

  #rebase(now: Micros): void {
    ({ ahead: this.#aheadMax, behind: this.#behindMax } = this.errorBounds(now));
    const running = this.runningMicros(now);
    const wall = this.wallMicros(now);
    this.#since = now;
    this.#runningThen = running;
    this.#wallThen = wall;
  }
}

/** The most by which a duration can be wrong that begins on one of these clocks and ends on any. */
export function spreadOf(clocks: readonly NodeClock[], now: Micros): Micros {
  const bounds = clocks.map((clock) => clock.errorBounds(now));
  return Math.max(0, ...bounds.map(({ ahead }) => ahead)) + Math.max(0, ...bounds.map(({ behind }) => behind));
}
