/** The terms of all shared work: how long Redis keeps it, and why a machine may not join it. */

/** Redis deletes the work this long after it began. */
export const KEPT_DAYS = 7;
const DAY_SECONDS = 24 * 60 * 60;

export const expiryAfter = (nowSeconds: number): number => nowSeconds + KEPT_DAYS * DAY_SECONDS;

/** A setting in which this machine differs from the one that began the work. */
export interface Difference {
  readonly name: string;
  readonly there: string;
  readonly here: string;
  readonly remedy: string;
}
