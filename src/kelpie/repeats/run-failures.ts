/** Whether an operation whose run has failed has reached its end, runs again, or can only fail again. */
import type { Invocation } from '../actor/invocation.js';
import type { Execution, Task } from '../actor/task.js';
import { isOfCycle, type KelpieError } from '../values/errors.js';
import type { RunCalls } from './run-calls.js';
import type { StoredJournal } from './stored-journal.js';
import type { Fate } from './unfinished-operations.js';

export type RunFailure = Extract<Execution, { readonly kind: 'failed' }> & {
  /** Present if the code has thrown it. `isUnsure` is true if it passes on an error after which a call may have had an effect. */
  readonly thrown?: { readonly isUnsure: boolean };
  /** The run has not continued what earlier ones began. */
  readonly hasDiverged?: boolean;
  /** The code has not started, since it may have taken a node down: see `trials.ts`. */
  readonly isSuspected?: true;
};

interface Run {
  readonly calls: RunCalls;
  readonly invocation: Invocation;
}

/** @param thrown absent if the calls of the run have failed it, whatever its code did. */
export function failureOfRun({ calls, invocation }: Run, error: KelpieError, thrown?: { readonly value: unknown }): RunFailure {
  const hasReadOwnData = invocation.stateUse !== undefined || invocation.view.reads > 0;
  const remains = calls.remains({ thrown: thrown === undefined ? error : thrown.value, hasReadOwnData });
  if (thrown === undefined) return { kind: 'failed', error, remains, hasDiverged: calls.hasDiverged };
  // Code often wraps the error of a call in its own.
  const isUnsure = error.unsure || (error.code === 'actor-error' && calls.hasUnknownOutcome);
  return { kind: 'failed', error, remains, thrown: { isUnsure }, hasDiverged: !error.retriable && calls.omitted !== undefined };
}

/** Undefined if there is nothing to store, since the operation was not unfinished and is not now. */
export function fateOf(failure: RunFailure, { afterThrow }: Task, journal: StoredJournal, wasInterrupted: boolean): Fate | undefined {
  const { error, thrown, remains, hasDiverged = false, isSuspected = false } = failure;
  const isOpen = journal.state === 'open';
  const isTransient = thrown === undefined && !hasDiverged && (error.retriable || isSuspected);
  if (afterThrow !== undefined && !isTransient) {
    const fate = afterThrow(remains === 'final', journal);
    return isOpen || fate === 'stalls' ? fate : undefined;
  }
  if (!isOpen) return undefined;
  // In a cycle of calls, only an unfinished operation lets the blocked call go first.
  if (!journal.hasEffect) return isTransient && isOfCycle(error) ? 'continues' : 'ends';
  if (isTransient) return 'continues';
  if (hasDiverged) return 'stalls';
  if (thrown?.isUnsure === true) return remains === 'final' ? 'stalls' : 'continues';
  // An operator may restore a damaged record.
  if (error.code === 'corrupted') return remains === 'final' ? 'stalls' : 'continues';
  if (error.retriable) return remains === 'final' ? 'ends' : 'continues';
  // The code has not chosen this end: for example, it has returned, and its state cannot be stored.
  if (thrown === undefined) return 'stalls';
  // The caller of an interrupted operation may be gone, so only a rejection is an end that needs no attention.
  return wasInterrupted && error.code === 'actor-error' ? 'stalls' : 'ends';
}
