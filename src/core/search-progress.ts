/**
 * The search of a checker has a bound of its own, in steps, and may take longer than a watchdog waits for the next event. So it reports its
 * progress. A model that never returns takes no further step, and is still a hang.
 */

export const STEPS_PER_REPORT = 1_024;
const COMPARISONS_PER_STEP = 64;

let listener: (() => void) | undefined;
let unreported = 0;
let reports = 0;

/** A thread has one run at a time, which listens until it has its result. Its reports do not depend on earlier runs. */
export function listenForSearches(next: (() => void) | undefined): void {
  listener = next;
  unreported = 0;
}

export function countSearchSteps(steps: number): void {
  for (unreported += steps; unreported >= STEPS_PER_REPORT; unreported -= STEPS_PER_REPORT) {
    reports++;
    listener?.();
  }
}

/** For a checker that needs no search, but compares each operation with many others. */
export const countComparisons = (comparisons: number): void => countSearchSteps(comparisons / COMPARISONS_PER_STEP);

/** In this thread. */
export const searchReportsSoFar = (): number => reports;
