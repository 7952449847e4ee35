/** What becomes of an operation whose run has failed. After an effect, only a decision of its code ends it. */
import type { Execution } from '../actor/task.js';
import { isOfCycle, isRefusal, KelpieError } from '../values/errors.js';
import type { RunCalls } from './run-calls.js';
import type { StoredJournal } from './stored-journal.js';

/** It `continues` after an error that may pass by itself. One that `stalls` runs again too, and is listed at once. */
export type Fate = 'continues' | 'stalls' | 'ends';

export type RunFailure = Extract<Execution, { readonly kind: 'failed' }> & {
  /** Present if the code has thrown it: its fate if it has had an effect. */
  readonly thrown?: Fate;
  /** The run has not continued what earlier ones began. */
  readonly hasDiverged?: boolean;
  /** The code has not started, since it may have taken a node down: see `trials.ts`. */
  readonly isSuspected?: true;
};

/** @param error is made from `thrown`. */
export function fateAfterThrow(calls: RunCalls, thrown: unknown, error: KelpieError): Fate {
  // Code often wraps the error of a call in its own.
  const isLasting = calls.isLasting(thrown) || calls.isLasting(error.cause);
  const isUnsure = error.unsure || (error.code === 'actor-error' && calls.hasUnknownOutcome);
  // An operator may restore a damaged record.
  const mayPass = isUnsure || error.retriable || error.code === 'corrupted';
  if (mayPass && !isLasting) return 'continues';
  if (calls.omitted !== undefined || isUnsure || !(thrown instanceof KelpieError) || isRefusal(thrown)) return 'stalls';
  // The bug of a called actor is no decision either, unless this one has acted on it.
  return error.code === 'actor-error' && calls.hasGiven(thrown) && !isLasting ? 'stalls' : 'ends';
}

/** Undefined if there is nothing to store, since the operation was not unfinished and is not now. */
export function fateOf({ error, thrown, hasDiverged, isSuspected }: RunFailure, journal: StoredJournal): Fate | undefined {
  if (journal.state !== 'open') return undefined;
  // In a cycle of calls, only an unfinished operation lets the blocked call go first.
  if (!journal.hasEffect) return thrown === undefined && isOfCycle(error) ? 'continues' : 'ends';
  // Nobody would hear the rejection of a reminder.
  if (thrown !== undefined) return thrown === 'ends' && journal.isOfDelivery ? 'stalls' : thrown;
  return hasDiverged !== true && (error.retriable || error.code === 'corrupted' || isSuspected === true) ? 'continues' : 'stalls';
}
