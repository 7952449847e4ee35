/** Waiting in simulated time. */
import { LOOK_MS } from './line.js';

/** Before each further retry of a patient client. They outlast leases of one and of ten minutes. */
export const RETRY_WAITS_MS: readonly number[] = [65_000, 605_000];
export const PATIENCE_MS = RETRY_WAITS_MS.reduce((sum, ms) => sum + ms);

export const sleep = (ms: number): Promise<void> => new Promise((wake) => setTimeout(wake, ms));

export async function until(condition: () => boolean, limitMs = Number.POSITIVE_INFINITY): Promise<void> {
  const begunMs = performance.now();
  const waitedMs = (): number => performance.now() - begunMs;
  // Slower and slower, because a request may wait for minutes.
  while (!condition() && waitedMs() < limitMs) await sleep(Math.max(LOOK_MS, Math.floor(waitedMs() / 20)));
}
