/**
 * The date at which the runs of a description begin. Times and ObjectIds are recognized by their distance from it. A thread works for one
 * description at a time, so a run and a search each set it before they compare anything.
 */
import { WALL_EPOCH_MICROS } from '../../sim/hosts/clock.js';

/** Without the option `date`. The schema is always made on the day before. */
export const USUAL_EPOCH_MS = WALL_EPOCH_MICROS / 1_000;

/** Clocks count microseconds since 1970 in safe integers, which end in 2255. */
export const LAST_EPOCH_MS = Date.UTC(2_250, 0, 1);

let current = USUAL_EPOCH_MS;

export const epochMs = (): number => current;

/** @param date the option of the description */
export function setEpoch(date: string | undefined): void {
  current = date === undefined ? USUAL_EPOCH_MS : Date.parse(date);
}
