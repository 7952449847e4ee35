/** The watchdog of a worker thread, alone or in a pool, because no code inside a thread can end a loop that never returns. */
import { CHECKS_PER_TIMEOUT, Stall } from './stall.js';

/** The default heap of a watched thread. */
export const HEAP_MB_MAX = 2_048;

/** What shared memory shows of a thread. It has progressed if `events`, `advances` or `nth` has changed. */
export interface Reading {
  readonly events: number;
  /** See `Progress.advances`. */
  readonly advances?: number;
  /** The current run, for a thread that makes several. */
  readonly nth?: number;
  readonly exited?: boolean;
}

export interface Watched<Seen extends Reading> {
  read(): Seen;
  /** Loading has a wider bound than a run. */
  isLoading(seen: Seen): boolean;
  /** How many threads share the CPU time of the process now; 1 when absent. */
  threads?(): number;
  /** Called at every check that finds the thread stalled or exited. `bound` is the one that a stall has reached, in words. */
  stuck(seen: Seen, bound: string): void;
}

export function startWatchdog<Seen extends Reading>(hangTimeoutMs: number, watched: Watched<Seen>): { end(): void } {
  let last = watched.read();
  const stall = new Stall(hangTimeoutMs);
  const timer = setInterval(() => {
    const seen = watched.read();
    const hasProgressed = seen.nth !== last.nth || seen.events !== last.events || seen.advances !== last.advances;
    last = seen;
    const isLoading = watched.isLoading(seen);
    if (stall.isStuck(hasProgressed, isLoading, watched.threads?.()) || seen.exited === true) watched.stuck(seen, stall.reached(isLoading));
  }, hangTimeoutMs / CHECKS_PER_TIMEOUT);
  return { end: () => clearInterval(timer) };
}
