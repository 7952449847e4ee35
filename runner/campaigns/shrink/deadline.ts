/** The flag `--budget` of `shrink` and `storm`: when it is over, the runs under way are ended. */
import { TIMER_MILLIS_MAX } from '../../../src/core/time.js';

/** A pool that rejects a run with it ends shrinking as a bound does. */
export class OutOfTime extends Error {}

/** Aborts when the process has run for so long. It does not keep the process alive. */
export function deadlineAt(uptimeMs: number): AbortSignal {
  const controller = new AbortController();
  const abort = (): void => controller.abort(new OutOfTime('the budget ran out'));
  const leftMs = uptimeMs - performance.now();
  if (leftMs <= 0) abort();
  else if (leftMs <= TIMER_MILLIS_MAX) setTimeout(abort, leftMs).unref();
  return controller.signal;
}
