/**
 * Each file function is written once, as a generator of system calls. It runs at once for `readFileSync`, and in simulated time for
 * `readFile` and its promise.
 */
import { callsIo } from '../../core/io-calls.js';
import type { Session } from '../../sim/disk/session.js';
import type { Call } from '../../sim/disk/system-calls.js';
import { AbortError, isSystemCode, systemError } from './errors.js';

/** Waits for code of the program. Impossible in a function that runs at once. */
export interface Wait {
  readonly until: PromiseLike<unknown>;
}

export type Steps<T> = Generator<Call<unknown> | Wait, T, unknown>;

/** The value itself, or what its promise settles with. */
export function* settled(value: unknown): Steps<unknown> {
  const waits = typeof value === 'object' && value !== null && 'then' in value && typeof value.then === 'function';
  return waits ? yield { until: value as PromiseLike<unknown> } : value;
}

/** Makes one system call. A failure gets the fields that Node gives it. */
export function* ask<T>(call: Call<T>, syscall: string, path?: string, dest?: string): Steps<T> {
  try {
    return (yield call) as T; // the runners answer with the result of the call
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? error.code : undefined;
    throw isSystemCode(code) ? systemError(code, syscall, path, dest) : error;
  }
}

/** Such as a read of 0 bytes, which a loop can repeat for ever too. */
const callsNothing = ({ owner }: Session): void => callsIo(owner.node, 'empty', 'a file function that needs no disk');

/** Runs all steps at once. */
export function runNow<T>(session: Session, steps: Steps<T>): T {
  let next = steps.next();
  if (next.done === true) callsNothing(session);
  while (next.done !== true) {
    const step = next.value;
    let answer: { readonly value: unknown } | { readonly error: unknown };
    try {
      if ('until' in step) throw new TypeError('a synchronous file function cannot wait for the promise of a callback');
      answer = { value: session.performNow(step.request, step.effect) };
    } catch (error) {
      answer = { error };
    }
    next = 'error' in answer ? steps.throw(answer.error) : steps.next(answer.value);
  }
  return next.value;
}

type Next<T> = IteratorResult<Call<unknown> | Wait, T>;

export interface Settle<T> {
  resolve(value: T): void;
  reject(error: unknown): void;
}

/**
 * Runs each step in an event of its own. Calls `resolve` or `reject` in the last one, and neither if the process has died. Errors from
 * before the first step are thrown, since they concern the arguments.
 */
export function runLater<T>(session: Session, steps: Steps<T>, settle: Settle<T>): void {
  const proceed = (value: unknown): void => resume(() => steps.next(value));
  const fail = (error: unknown): void => resume(() => steps.throw(error));
  const handle = (next: Next<T>): void => {
    if (next.done === true) settle.resolve(next.value);
    else if ('until' in next.value) next.value.until.then(proceed, fail);
    else session.submit(next.value.request, next.value.effect, proceed, fail);
  };
  const resume = (go: () => Next<T>): void => {
    let next: Next<T>;
    try {
      next = go();
    } catch (error) {
      settle.reject(error);
      return;
    }
    handle(next);
  };
  let first: Next<T>;
  try {
    first = steps.next();
  } catch (error) {
    if (!(error instanceof AbortError)) throw error;
    settle.reject(error);
    return;
  }
  if (first.done === true) {
    const { value } = first;
    callsNothing(session);
    process.nextTick(() => settle.resolve(value));
  } else {
    handle(first);
  }
}

export const promised = <T>(session: Session, steps: Steps<T>): Promise<T> =>
  new Promise((resolve, reject) => runLater(session, steps, { resolve, reject }));
