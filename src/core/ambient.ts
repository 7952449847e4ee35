/** What a simulated process gets in place of the time, randomness and other globals of its platform. */
import type { Random, Timer } from './ports.js';

/**
 * `adopt`: the simulation serves time and randomness, so ordinary packages run unmodified. `strict`: they are refused, which proves that a
 * program uses only its `Platform`. Both refuse files, network, processes and threads.
 */
export type GuardMode = 'strict' | 'adopt' | 'off';

/** The running process, as the simulation provides it. */
export interface Ambient {
  readonly node: string;
  wallMicros(): number;
  monotonicMicros(): number;
  after(micros: number, callback: () => void): ProcessTimer;
  /**
   * One object for each incarnation of a process. The guard stores the state of a process (timer numbers, time origin, performance marks)
   * by this object, so a restarted process starts without it.
   */
  readonly random: Random;
  /** Does real work while simulated time stands still. */
  readonly inRealTime?: <T>(work: () => Promise<T>) => Promise<T>;
  /** Does synchronous work that may take long and is no hang, such as compiling. Watchdogs wait for it. */
  readonly unwatched?: <T>(work: () => T) => T;
  /** Takes what the program prints, one call of `console` at a time. Returns whether the real console prints it too. */
  readonly print?: (text: string) => boolean;
  /** Serves what the simulator itself refuses, by the name of the rule. Returns `NOT_PROVIDED` for what it does not serve. */
  readonly provide?: (api: string, call: Call) => unknown;
}

/** A timer that can let the process end while it waits, as `unref` does. */
export interface ProcessTimer extends Timer {
  readonly keepsRunning?: (isHeld: boolean) => void;
}

export type Callable = (this: unknown, ...args: unknown[]) => unknown;

/** One call of a replaced function by a simulated process. */
export interface Call {
  readonly ambient: Ambient;
  readonly original: Callable;
  readonly receiver: unknown;
  readonly args: readonly unknown[];
  /** Set if called with `new`. It is the original if `new` was applied to the replacement itself. */
  readonly newTarget: Callable | undefined;
}
