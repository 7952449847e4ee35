/** The world of a server outside of any run, while it is set up. It is the same every time, so that all threads and machines get the same data. */
import type { Micros, Timer } from '../../../core/ports.js';
import { randomOf } from '../../../sim/random.js';
import { SETUP_MICROS } from '../../schema/schema.js';
import type { World } from './world.js';

const DAY_MICROS = 86_400_000_000;

export class InstantWorld implements World {
  readonly random = randomOf(0);
  #now = SETUP_MICROS;
  readonly #timers = new Set<{ readonly at: Micros; readonly callback: () => void }>();

  nowMicros(): Micros {
    return this.#now;
  }

  after(micros: Micros, callback: () => void): Timer {
    const timer = { at: this.#now + micros, callback };
    this.#timers.add(timer);
    return { cancel: () => void this.#timers.delete(timer) };
  }

  /** Fires timers in their order until the condition holds, or none is left within the time. Returns the condition. */
  advanceUntil(isDone: () => boolean, withinMicros: Micros = DAY_MICROS): boolean {
    const end = this.#now + withinMicros;
    while (!isDone()) {
      const [next] = [...this.#timers].sort((a, b) => a.at - b.at);
      if (next === undefined || next.at > end) {
        this.#now = end;
        return false;
      }
      this.#timers.delete(next);
      this.#now = next.at;
      next.callback();
    }
    return true;
  }
}
