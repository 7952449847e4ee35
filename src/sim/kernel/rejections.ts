/**
 * Catches errors of code under test that no code can catch: unhandled rejections, and errors from `nextTick`
 * and `queueMicrotask` callbacks. Without it the test runner's listeners would see them, or the process would end.
 *
 * Behaviour of Node 26, with the queue drained in place by `process._tickCallback()`:
 * - `unhandledRejection` is emitted inside that call, when all ticks and microtasks are done. So a rejection that gets its handler
 *   later in the same step, by a microtask or a tick, is never reported. The process of the step is still the running one.
 * - A handler attached in a later step comes too late, as in production, where Node ends the process by then. Node then emits
 *   `rejectionHandled` too, for a promise that the host does not know, so the host's listeners do not get that event either.
 * - An error from a `nextTick` callback leaves `_tickCallback()` with Node's stack of async contexts unbalanced, and Node aborts
 *   the whole process soon after ("async hook stack has become corrupted"). So the error should
 *   not leave the callback at all; `drain.ts` handles those that do. Errors of `EventTarget` listeners take the same way.
 * - An error from a `queueMicrotask` callback never reaches the drain: Node passes it to `uncaughtException` immediately. That event is all
 *   that shows of it if a package has saved the function before the run.
 * - With the flag `--unhandled-rejections=strict`, Node raises `uncaughtException` before `unhandledRejection`, so run without it.
 */
import { globalObject, isSimulating, syncImports } from '../guard/gate.js';
import { type Entry, Swap } from '../guard/swap.js';
import type { Callable } from '../../core/ambient.js';
import { areStandInsKept } from '../guard/guard.js';

/**
 * Called with each uncaught error. Must not throw. Returning `false` means that the error does not belong to the simulation, and it then
 * takes its normal way. `promise` is the rejected promise, or undefined for an error that was thrown.
 */
export type Caught = (reason: unknown, promise?: Promise<unknown>) => boolean | undefined | void;

/** Identifies the installed catcher. */
let installed: object | undefined;
const lateHandlerCallbacks = new WeakMap<object, () => void>();

/** Calls back when a promise that a catcher has reported gets a handler. */
export function onLateHandler(promise: Promise<unknown>, callback: () => void): void {
  lateHandlerCallbacks.set(promise, callback);
}

/**
 * Gets errors before the host's listeners between `install` and `uninstall`. The listeners stay registered and get the errors that `caught`
 * declines.
 */
export class RejectionCatcher {
  readonly #caught: Caught;
  readonly #id = {};
  readonly #swap: Swap;
  /** Promises that were reported. The host is not informed of their late handlers. */
  readonly #reported = new WeakSet<object>();
  readonly #isAbandoned: () => boolean;

  /** @param isAbandoned whether a watchdog has terminated the running process. What it had queued then never runs: it may be an endless chain. */
  constructor(caught: Caught, isAbandoned: () => boolean = () => false) {
    this.#isAbandoned = isAbandoned;
    this.#caught = caught;
    this.#swap = new Swap([
      { name: 'process', locate: () => globalObject('process'), entries: (target) => [this.#emit(target), this.#queue('nextTick')] },
      { name: 'globalThis', locate: () => globalThis, entries: () => [this.#queue('queueMicrotask')] },
    ]);
  }

  /** Throws if another catcher is installed in this thread, because an error could belong to either. */
  install(): void {
    if (installed !== undefined) throw new Error('a RejectionCatcher is installed in this thread already: uninstall it first');
    this.#swap.put();
    installed = this.#id;
    syncImports();
  }

  /** Call this whenever the host has run. Vitest puts the real `nextTick` back after it has sent a message. */
  check(): void {
    this.#swap.renew();
  }

  /** Restores everything. Does nothing if this catcher is not installed, so it can be called in a `finally`. */
  uninstall(): void {
    if (installed !== this.#id) return;
    installed = undefined;
    try {
      this.#swap.putBack();
    } finally {
      // It takes a tenth of a small run. Until the next one, an imported `nextTick` only passes its calls on.
      if (!areStandInsKept()) syncImports();
    }
  }

  /** Returns true if the error belongs to the simulation. */
  #takes(reason: unknown, promise?: Promise<unknown>): boolean {
    return installed === this.#id && this.#caught(reason, promise) !== false;
  }

  /** Node reads `process.emit` for each event, so the listeners themselves need not be changed. */
  #emit(target: object): Entry {
    const emitOver = (original: () => Callable): Callable => {
      const takes = (name: unknown, subject: unknown, promise: unknown): boolean => {
        if (name === 'rejectionHandled' && installed === this.#id && this.#reported.has(subject as object)) {
          lateHandlerCallbacks.get(subject as object)?.();
          return true;
        }
        if (name === 'uncaughtException') return this.#takes(subject);
        if (name !== 'unhandledRejection' || !this.#takes(subject, promise as Promise<unknown>)) return false;
        this.#reported.add(promise as object);
        return true;
      };
      return function emit(this: unknown, ...args) {
        return takes(args[0], args[1], args[2]) || Reflect.apply(original(), this, args);
      };
    };
    return {
      key: 'emit',
      replace: (own) => ({ ...own, value: emitOver(() => own.value as Callable) }),
      // Read at each call, because the class from which `process` inherits it may be changed meanwhile.
      cover: () => ({
        value: emitOver(() => Reflect.get(Object.getPrototypeOf(target) as object, 'emit') as Callable),
        writable: true,
        enumerable: false,
        configurable: true,
      }),
    };
  }

  /** Replaces a function that queues callbacks. Only errors of the host leave such a callback. */
  #queue(key: 'nextTick' | 'queueMicrotask'): Entry {
    return {
      key,
      replace: (own) => {
        const original = own.value as Callable;
        const contain = (callback: Callable): Callable => {
          const takes = (error: unknown): boolean => this.#takes(error);
          // After a termination the process still counts as running, but what is queued then comes from the host, such as a test runner's messages.
          const isAbandoned = isSimulating() && !this.#isAbandoned() ? this.#isAbandoned : undefined;
          return function (this: unknown, ...args) {
            if (isAbandoned?.() === true) return;
            try {
              Reflect.apply(callback, this, args);
            } catch (error) {
              if (!takes(error)) throw error;
            }
          };
        };
        const queue = {
          [key](this: unknown, ...args: unknown[]): unknown {
            const [callback, ...rest] = args;
            return Reflect.apply(original, this, typeof callback === 'function' ? [contain(callback as Callable), ...rest] : args);
          },
        };
        return { ...own, value: queue[key] };
      },
    };
  }
}
