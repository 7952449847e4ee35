/** The Clock port on the host: wall clock, monotonic clock, and the timers of Node.js. */
import type { Clock, Micros, Timer } from '../core/ports.js';
import { TIMER_MILLIS_MAX } from '../core/time.js';
import { computeWithin } from './time-limit.js';

export class RealClock implements Clock {
  wallMicros(): Micros {
    return Date.now() * 1_000;
  }

  monotonicMicros(): Micros {
    return Number(process.hrtime.bigint() / 1_000n);
  }

  computeWithin<T>(micros: Micros, work: () => T): T | undefined {
    return computeWithin(micros, work);
  }

  sleep(micros: Micros): Promise<void> {
    return new Promise((resolve) => {
      this.after(micros, resolve);
    });
  }

  /** Throws `RangeError` unless `micros` is a safe integer of at least 0. */
  after(micros: Micros, callback: () => void): Timer {
    if (!Number.isSafeInteger(micros) || micros < 0)
      throw new RangeError(`a duration must be an integer of at least 0 microseconds, is ${micros}`);
    const due = this.monotonicMicros() + micros;
    let pending: { clear(): void } | undefined;
    const check = (): void => {
      const left = due - this.monotonicMicros();
      if (left > 0) return arm(left);
      pending = undefined;
      callback();
    };
    const arm = (left: Micros): void => {
      if (left === 0) {
        const immediate = setImmediate(callback);
        pending = { clear: () => clearImmediate(immediate) };
        return;
      }
      // Timers of Node.js count milliseconds and may fire up to one millisecond early, so the clock decides and the rest is waited again.
      const timeout = setTimeout(check, Math.min(Math.ceil(left / 1_000), TIMER_MILLIS_MAX));
      pending = { clear: () => clearTimeout(timeout) };
    };
    arm(micros);
    return {
      cancel: () => {
        pending?.clear();
        pending = undefined;
      },
    };
  }
}
