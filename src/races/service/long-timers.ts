/**
 * Lets a service reach a later date without simulating the time until then. A skip moves all wall clocks, as if the machines were suspended. The
 * long timers of the app and its workers are then set to their dates again. Short ones are left alone, since they are timeouts and polling.
 */
import type { ProcessTimer } from '../../core/ambient.js';
import type { RunningProcess } from '../../core/environment.js';

/** Above the timeouts with which drivers watch their connections. */
export const LONG_TIMER_MS = 45_000;
/** Between timers that are overdue, so that their jobs run one after the other. */
const APART_MS = 250;

export interface Due {
  /** In `Date.now()`. */
  readonly dateMs: number;
  readonly lengthMs: number;
}

interface Pending extends Due {
  readonly process: RunningProcess;
  /** Starts it again with this wait. */
  readonly restart: (ms: number) => void;
}

export class LongTimers {
  readonly #pending = new Set<Pending>();

  /** The earliest comes first. */
  get due(): readonly Due[] {
    return this.#alive();
  }

  attach(process: RunningProcess): void {
    const { ambient } = process;
    const after = ambient.after.bind(ambient);
    ambient.after = (micros, callback, kind): ProcessTimer => {
      if (kind !== 'timers' || micros < LONG_TIMER_MS * 1_000) return after(micros, callback, kind);
      let isHeld = true;
      const fire = (): void => {
        this.#pending.delete(pending);
        callback();
      };
      let timer = after(micros, fire, kind);
      const restart = (ms: number): void => {
        timer.cancel();
        timer = after(Math.ceil(ms * 1_000), fire, kind);
        timer.keepsRunning?.(isHeld);
      };
      const pending: Pending = { process, restart, dateMs: (ambient.wallMicros() + micros) / 1_000, lengthMs: micros / 1_000 };
      this.#pending.add(pending);
      return {
        cancel: () => {
          this.#pending.delete(pending);
          timer.cancel();
        },
        keepsRunning: (value) => timer.keepsRunning?.((isHeld = value)),
      };
    };
  }

  /** Call it after a skip. Returns the milliseconds until the last overdue timer has fired. */
  catchUp(nowMs: number): number {
    let overdueMs = 0;
    for (const { dateMs, restart } of this.#alive()) {
      if (dateMs <= nowMs) overdueMs += APART_MS;
      restart(dateMs <= nowMs ? overdueMs : dateMs - nowMs);
    }
    return overdueMs;
  }

  #alive(): readonly Pending[] {
    return [...this.#pending].filter(({ process }) => process.isAlive()).sort((a, b) => a.dateMs - b.dateMs);
  }
}
