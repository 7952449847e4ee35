/** Faults make single timers late or early. Node fires its timers in order all the same, so a late one holds back those that are due after it. */
import type { Micros } from '../../core/ports.js';
import type { QueuedEvent } from '../kernel/process.js';

/** Bounds the memory for a program whose timers all have different durations. */
const DURATIONS_MAX = 1_000;

export class TimerOrder {
  readonly #lateUntil = new Map<QueuedEvent, Micros>();
  /** When the timer of each duration fires that was set last. */
  readonly #lastAt = new Map<Micros, Micros>();
  /** Timers that are due. The first one is late. */
  #held: QueuedEvent[] | undefined;

  get isHolding(): boolean {
    return this.#held !== undefined;
  }

  /** When a timer of this duration fires that a fault may have moved to an earlier time. */
  notBeforeItsLike(duration: Micros, at: Micros): Micros {
    const fires = Math.max(at, this.#lastAt.get(duration) ?? 0);
    if (this.#lastAt.size >= DURATIONS_MAX) this.#lastAt.clear();
    this.#lastAt.set(duration, fires);
    return fires;
  }

  dropEvents(): void {
    this.#lateUntil.clear();
    this.#held?.splice(0);
  }

  makeLate(event: QueuedEvent, micros: Micros): void {
    this.#lateUntil.set(event, event.at + micros);
  }

  /**
   * Whether a timer that is due has to wait.
   * @param wake schedules the function, whose result are the timers that are ready again
   */
  holds(event: QueuedEvent, now: Micros, wake: (at: Micros, release: () => readonly QueuedEvent[]) => void): boolean {
    if (this.#held === undefined) {
      const until = this.#lateUntil.get(event) ?? 0;
      this.#lateUntil.delete(event);
      if (until <= now) return false;
      const held: QueuedEvent[] = [];
      this.#held = held;
      wake(until, () => {
        this.#held = undefined;
        return held;
      });
    }
    this.#held.push(event);
    return true;
  }
}
