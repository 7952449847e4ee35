/** `rejectionHandled`. Node emits it on the real `process`, where the simulator keeps it from the listeners of the test runner. */
import type { Callable } from '../../core/ambient.js';
import { atEndOfRun } from './patches.js';

/** Undefined until a program of this run has survived a rejection. */
let callbacks: WeakMap<object, () => void> | undefined;

function listen(): WeakMap<object, () => void> {
  const waiting = new WeakMap<object, () => void>();
  const original = Reflect.get(process, 'emit') as Callable;
  const emit: Callable = function (...args) {
    if (args[0] === 'rejectionHandled') waiting.get(args[1] as object)?.();
    return Reflect.apply(original, this, args);
  };
  Reflect.set(process, 'emit', emit);
  atEndOfRun(() => {
    Reflect.set(process, 'emit', original);
    callbacks = undefined;
  });
  return waiting;
}

/** Calls back when a promise that was reported as unhandled gets a handler. */
export function onLateHandler(promise: Promise<unknown>, callback: () => void): void {
  callbacks ??= listen();
  // In a tick, so that an error of the callback is one of the process.
  callbacks.set(promise, () => process.nextTick(callback));
}
