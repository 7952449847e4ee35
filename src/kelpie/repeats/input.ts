/** How the time, the randomness and the timers that the code of an operation uses reach its journal. */
import type { Random } from '../../core/ports.js';
import type { Json } from '../values/json.js';

/** Returns what an earlier run got from this source at this place, and otherwise the result of `take`. That must draw only from `random`. */
export type Input = <T extends Json>(source: string, take: (random: Random) => T) => T;

/** A timer that the code of a run has set. */
export interface RunTimer {
  readonly delayMs: number;
  /** Runs its callback. */
  fire(): void;
  /** False once it is cleared, and for a timer that keeps no process alive. Such timers belong to the background work of libraries. */
  isAwaited(): boolean;
}

/** What the running code belongs to: the code of a run, or the function of one of its records. */
export interface Scope {
  /** Absent in a record's function, which gets the ordinary values. */
  readonly input?: Input;
  /** Hands the timer to the run, and returns what to call when it has elapsed. Undefined once the run has ended. */
  readonly setTimer?: (timer: RunTimer) => (() => void) | undefined;
}

export interface InputScope {
  /** Runs code so that `Date`, `Math.random`, `randomUUID` and `setTimeout` go through the scope, or are the ordinary ones without one. */
  run<T>(scope: Scope | undefined, code: () => T): T;
  /** That of the code that is running. */
  getStore(): Scope | undefined;
}
