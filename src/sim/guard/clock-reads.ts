/** Every read of a clock through the guard passes here. */
import type { Ambient } from '../../core/ambient.js';

let listener: (() => void) | undefined;

/** Tells of each such read in this thread. */
export const listenForClockReads = (given: typeof listener): void => void (listener = given);

export function readsClock(ambient: Ambient): void {
  listener?.();
  ambient.readsClock?.();
}
