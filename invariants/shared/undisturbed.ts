/**
 * The times in which only messages take time: before the first disturbance of a run, and before the first one of a later round if the cluster
 * has had time to recover. There are none where the time of a message has no useful bound.
 */
import type { Checker, Knobs } from '../../src/core/invariant.js';
import type { Micros } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { DISTURBANCES } from './causes.js';
import { JoinedChecker } from './joined-checker.js';
import { recoveryMicros } from './recovery-time.js';
import { beginsLaterRound, Truth } from './truth.js';

/** Call it for each event that `truth` has taken. */
export function isUndisturbedAfter(event: TraceEvent, wasUndisturbed: boolean, truth: Truth, knobs: Knobs): boolean {
  if (wasUndisturbed) return !truth.hadInRound(DISTURBANCES);
  return !truth.isSlow && beginsLaterRound(event) && event.at >= truth.untilMicros(DISTURBANCES) + recoveryMicros(knobs);
}

/** A checker that sees only the events of those times. It starts from scratch for each. */
export function whileUndisturbed(
  knobs: Knobs,
  messageMicros: Micros | undefined,
  start: (truth: Truth, messageMicros: Micros) => Checker,
): Checker {
  const truth = new Truth(messageMicros);
  const checkers: Checker[] = [];
  const begin = (): boolean => checkers.push(start(truth, messageMicros ?? Number.POSITIVE_INFINITY)) > 0;
  let isUndisturbed = !truth.isSlow && begin();
  return new JoinedChecker(checkers, (event) => {
    if (truth.observe(event)) isUndisturbed = isUndisturbedAfter(event, isUndisturbed, truth, knobs) && (isUndisturbed || begin());
    return isUndisturbed ? checkers.at(-1)?.observe(event) : undefined;
  });
}
