/**
 * Tells a run about the timers that its code sets. They stay Node's own timers, and a first run gets each when it elapses. Only a repeat fires one
 * at another time: see `repeats/call-order.ts`.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import type timerPromises from 'node:timers/promises';
import type { InputScope } from '../repeats/input.js';

type Callback = (...given: unknown[]) => void;
type Handle = NodeJS.Timeout & { readonly _onTimeout?: unknown };
type SetTimeout = (callback: Callback, delayMs?: number, ...given: unknown[]) => Handle;

/** Every way to clear a timer removes its callback. */
const isCleared = (handle: Handle): boolean => typeof handle._onTimeout !== 'function';

/** As Node reads a delay. */
const wholeMs = (delay: unknown): number => Math.max(1, Math.trunc(Number(delay)) || 1);

/** For `setTimeout` with a callback. */
export const timing = (scopes: InputScope): ProxyHandler<SetTimeout> => ({
  apply(original, receiver, given: Parameters<SetTimeout>) {
    const [callback, delay, ...others] = given;
    const setTimer = scopes.getStore()?.setTimer;
    if (setTimer === undefined || typeof callback !== 'function') return Reflect.apply(original, receiver, given);
    const inContext = AsyncLocalStorage.snapshot();
    const fire = (): void => {
      if (onElapse !== fire) refreshAsOrdinary();
      if (!isCleared(handle)) inContext(() => callback.apply(handle, others));
    };
    // The run ignores the elapse of a timer that it has fired early.
    const refreshAsOrdinary = (): void => {
      const refresh = handle.refresh.bind(handle);
      handle.refresh = (): Handle => {
        onElapse = fire;
        return refresh();
      };
    };
    let onElapse = setTimer({ delayMs: wholeMs(delay), fire, isAwaited: () => !isCleared(handle) && handle.hasRef() });
    if (onElapse === undefined) return Reflect.apply(original, receiver, given);
    const elapses = (): void => {
      const first = onElapse;
      // After `refresh`, it elapses again as an ordinary timer.
      onElapse = fire;
      first?.();
    };
    const handle: Handle = original(elapses, delay);
    return handle;
  },
});

/** For `setTimeout` of `node:timers/promises`. */
export const sleeping = (scopes: InputScope): ProxyHandler<typeof timerPromises.setTimeout> => ({
  apply(original, _, [delay, value, options]: Parameters<typeof timerPromises.setTimeout>) {
    const setTimer = options?.ref === false ? undefined : scopes.getStore()?.setTimer;
    const elapsed = scopes.run(undefined, () => original(delay, value, options));
    if (setTimer === undefined) return elapsed;
    return new Promise((resolve, reject) => {
      const fire = (): void => (options?.signal?.aborted === true ? undefined : resolve(value));
      const onElapse = setTimer({ delayMs: wholeMs(delay), fire, isAwaited: () => options?.signal?.aborted !== true });
      elapsed.then(onElapse ?? resolve, reject);
    });
  },
});
