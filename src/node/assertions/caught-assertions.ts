/**
 * Learns of a failed assertion when its error is constructed, since the code under test may swallow that error. `super()` calls whatever is the
 * prototype of a class at that moment, which gives a hook into classes that have none.
 */
import { AssertionError } from 'node:assert';
import { Attached } from '../../core/attached.js';
import type { Environment } from '../../core/environment.js';
import { callStack } from '../../sim/guard/call-stack.js';
import { currentRun, running } from '../../sim/guard/gate.js';
import { isDescribed } from './failed-assertions.js';
import { type Circumstances, failsIfCaught } from './purposeful-catches.js';

/** A check that is polled may fail very often. */
const KEPT_MAX = 100;

type ErrorClass = new (...args: never) => Error;

const listeners = new Attached<object, (error: Error, isOfNode: boolean) => void>();
const watched = new WeakSet<ErrorClass>();
/** A matcher that expects an error has got these. */
const expected = new WeakSet<object>();

export function watchAssertionClass(errorClass: ErrorClass): void {
  if (watched.has(errorClass)) return;
  watched.add(errorClass);
  // Not a proxy of `Error`: it would count as a second built-in object, and keep what one process has changed there.
  class Watched extends (Object.getPrototypeOf(errorClass) as new (...args: unknown[]) => Error) {
    constructor(...args: unknown[]) {
      super(...args);
      const run = running() && currentRun();
      if (run !== undefined) listeners.get(run)?.(this, errorClass === AssertionError);
    }
  }
  Object.setPrototypeOf(errorClass, Watched);
}

export function expectError(error: unknown): void {
  if (error instanceof Error) expected.add(error);
}

interface Failed {
  readonly error: Error;
  /** Present if the program was not on the stack. `resolves` gives its error the stack of the assertion later. */
  readonly undecided?: Circumstances;
}

const isLost = ({ error, undecided }: Failed): boolean =>
  !isDescribed(error) && !expected.has(error) && (undecided === undefined || failsIfCaught(error, undecided) === true);

export const watchCaught: NonNullable<Environment['watchCaught']> = (isGenerated, onFailed) => {
  watchAssertionClass(AssertionError);
  const run = currentRun();
  let failed: Failed[] = [];
  const listener = (error: Error, isOfNode: boolean): void => {
    if (failed.length >= KEPT_MAX) failed = failed.filter(isLost);
    const circumstances = { isOfNode, isGenerated: isGenerated() };
    const fails = failed.length < KEPT_MAX && failsIfCaught(callStack(), circumstances);
    if (fails === false) return;
    failed.push({ error, ...(fails === undefined && { undecided: circumstances }) });
    onFailed();
  };
  if (run !== undefined) listeners.set(run, listener);
  return () =>
    failed
      .splice(0)
      .filter(isLost)
      .map(({ error }) => error);
};
