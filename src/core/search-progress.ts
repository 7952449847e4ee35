/**
 * The search of a checker has a bound of its own, in steps, and may take longer than a watchdog waits for the next event. So it reports its
 * progress. A model that never returns takes no further step, and is still a hang.
 */

const STEPS_PER_REPORT = 1_024;

let listener: (() => void) | undefined;

/** A thread has one run at a time, which listens until it has its result. */
export function listenForSearches(next: (() => void) | undefined): void {
  listener = next;
}

/** A search calls this when its count of steps changes, upwards or downwards. */
export function searchMoved(from: number, to: number): void {
  if (Math.floor(from / STEPS_PER_REPORT) !== Math.floor(to / STEPS_PER_REPORT)) listener?.();
}
