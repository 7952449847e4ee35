/** The watchdog of a worker thread, because no code inside a thread can end a loop that never returns. */
import type { BatchProgress } from './batch-progress.js';
import { CHECKS_PER_TIMEOUT, Stall } from './stall.js';

/**
 * Checks the progress regularly. Calls `stuck` when it has stalled, or when the worker has exited.
 * @param threads how many workers are busy.
 */
export function watchBatch(batchProgress: BatchProgress, hangTimeoutMs: number, threads: () => number, stuck: () => void): { end(): void } {
  let last = batchProgress.read();
  const stall = new Stall(hangTimeoutMs);
  const timer = setInterval(() => {
    const seen = batchProgress.read();
    const hasProgressed = seen.nth !== last.nth || seen.events !== last.events;
    last = seen;
    if (stall.isStuck(hasProgressed, seen.events === 0, threads()) || seen.exited) stuck();
  }, hangTimeoutMs / CHECKS_PER_TIMEOUT);
  return { end: () => clearInterval(timer) };
}
