/**
 * In a long mailbox, each call gets its turn just before its deadline. It runs in vain, its caller tries again, and so the mailbox stays long after
 * the burst that filled it. So once a call has run out of time because of its wait, the actor rejects those that have hardly more time left, until
 * the mailbox is empty.
 */
import type { Micros } from '../../core/ports.js';

/** Of a call that has run past its deadline. */
export interface LateCall {
  readonly waitedMicros: Micros;
  /** From its start to its deadline. */
  readonly hadMicros: Micros;
}

/** The time that the next calls must have left to be started. */
export type NeededAfter = (late: LateCall) => Micros;

/** A call that had this many times longer than it waited is slow by itself. */
const SLOW_CALL_FACTOR = 4;

/** Doubles with each miss, but stays below the whole time of that call, so that a fresh one like it is started. */
export const neededAfter: NeededAfter = ({ waitedMicros, hadMicros }) =>
  hadMicros <= 0 || hadMicros > SLOW_CALL_FACTOR * waitedMicros ? 0 : hadMicros + Math.min(hadMicros, Math.floor(waitedMicros / 2));
