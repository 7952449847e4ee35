/**
 * In a long mailbox, each call gets its turn just before its deadline. It runs in vain, its caller tries again, and so the mailbox stays long after
 * the burst that filled it. So once a call has run out of time because of its wait, the actor rejects those that have hardly more time left, until
 * the mailbox is empty.
 */
import type { Micros } from '../../core/ports.js';

/** Of a call whose turn has come. */
export interface Turn {
  readonly waitedMicros: Micros;
  /** From its start to its deadline. */
  readonly hadMicros: Micros;
}

const LEFT_PER_WAIT_MAX = 4;

/** Whether the mailbox has used up a fifth of a call's time. Other calls are slow or hurried by themselves. */
export const hasWaitedLong = ({ waitedMicros, hadMicros }: Turn): boolean => hadMicros > 0 && hadMicros <= LEFT_PER_WAIT_MAX * waitedMicros;

/**
 * The time that the next calls must have left to be started, after one has run past its deadline.
 *
 * Doubles with each miss, but stays below the whole time of that call, so that a fresh one like it is started.
 */
export const neededAfter = ({ waitedMicros, hadMicros }: Turn): Micros => hadMicros + Math.min(hadMicros, Math.floor(waitedMicros / 2));
