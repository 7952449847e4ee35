/**
 * Lets a service finish what it would do by itself within some hours. The first two minutes are simulated. After them the clock skips from one
 * round time to the next, so that a service that polls costs little.
 */
import type { ServiceHosts } from './hosts.js';
import { LONG_TIMER_MS } from './long-timers.js';
import type { Tap } from './tap.js';
import { sleep } from './waiting.js';

const MINUTE_MS = 60_000;
/** BullMQ runs the job of a dead worker again within 90 s. */
export const SIMULATED_MS = 125_000;
/** Each stop is at the next multiple of its unit, when a scheduler such as `0 * * * *` fires. A sweep may requeue work at one stop for the next. */
const STOPS = [
  { afterMs: 5 * MINUTE_MS, unitMs: 5 * MINUTE_MS },
  { afterMs: 20 * MINUTE_MS, unitMs: 30 * MINUTE_MS },
  { afterMs: 30 * MINUTE_MS, unitMs: 60 * MINUTE_MS },
  { afterMs: 120 * MINUTE_MS, unitMs: 60 * MINUTE_MS },
] as const;
/** The values of `settlesMs` that a search tries. pg-boss runs the job of a dead worker again within 17 min. */
export const HORIZONS_MS = [SIMULATED_MS, 20 * MINUTE_MS, 120 * MINUTE_MS] as const;
/** A stop begins so long before its date. */
export const LEAD_MS = 5_000;

/** @param isOver is asked before each skip, and may end the wait */
export async function passTime(
  horizonMs: number,
  hosts: ServiceHosts,
  { longTimers }: Tap,
  isOver?: () => Promise<boolean>,
): Promise<void> {
  const begunMs = Date.now();
  await sleep(Math.min(horizonMs, SIMULATED_MS));
  for (const { afterMs, unitMs } of STOPS.filter((stop) => stop.afterMs <= horizonMs)) {
    if ((await isOver?.()) === true) return;
    hosts.skipTo(Math.ceil((begunMs + afterMs) / unitMs) * unitMs - LEAD_MS);
    // A skip does not move short timers, so they need their whole time.
    await sleep(longTimers.catchUp(Date.now()) + LONG_TIMER_MS);
  }
}
