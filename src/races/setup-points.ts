/**
 * A trial can begin with the data from the middle of the setup. Its `before` then has one name, which is no request. So its serial runs begin
 * there too, and a saved case needs nothing else.
 */

const SETUP_POINT = /^\(before request (\d+) of setUp\)$/;

/** @param nth from 1 */
export const setupPoint = (nth: number): string => `(before request ${nth} of setUp)`;

/** The number of the first request of the setup that is undone. Undefined for a trial after the whole setup. */
export function setupPointIn(before: readonly string[]): number | undefined {
  const nth = SETUP_POINT.exec(before[0] ?? '')?.[1];
  return nth === undefined ? undefined : Number(nth);
}

export const requestsAmong = (before: readonly string[]): readonly string[] => before.filter((name) => !SETUP_POINT.test(name));
