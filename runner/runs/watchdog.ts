/** Watches a worker thread through shared memory, because no code inside a thread can end a loop that never returns. */
import { CHECKS_PER_TIMEOUT, Stall } from './stall.js';

/** The default heap of a watched thread. */
export const HEAP_MB_MAX = 2_048;

export interface Watched {
  /** The thread has progressed if one of these counters has changed. */
  read(): readonly number[];
  /** Loading has a wider bound than a run. */
  isLoading(): boolean;
  /** How many threads share the CPU time of the process now; 1 when absent. */
  threads?(): number;
  /** Called at every check that finds the thread stalled. `bound` is the one that it has reached, in words. */
  stuck(bound: string, isLoading: boolean): void;
}

export function startWatchdog(hangTimeoutMs: number, watched: Watched): { end(): void } {
  let last = watched.read();
  const stall = new Stall(hangTimeoutMs);
  const check = (): void => {
    const seen = watched.read();
    const hasProgressed = seen.some((counter, index) => counter !== last[index]);
    last = seen;
    const isLoading = watched.isLoading();
    if (stall.isStuck(hasProgressed, isLoading, watched.threads?.())) watched.stuck(stall.reached(isLoading), isLoading);
  };
  const timer = Number.isFinite(hangTimeoutMs) ? setInterval(check, hangTimeoutMs / CHECKS_PER_TIMEOUT) : undefined;
  return { end: () => clearInterval(timer) };
}
