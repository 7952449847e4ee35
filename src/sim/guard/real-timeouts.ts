/** Node's sockets and http2 set timers through functions that no guard can replace. Such a timer keeps its object and waits in simulated time. */
import type { Ambient, Callable, ProcessTimer } from '../../core/ambient.js';
import { builtin, memberOf, unguarded } from './gate.js';

/** Node's `Timeout`, which does not repeat. */
export interface RealTimeout {
  readonly _destroyed: boolean;
  readonly _idleTimeout: number;
  readonly _onTimeout: Callable | null;
  readonly _timerArgs?: readonly unknown[];
  hasRef(): boolean;
}

const clearTimer = memberOf(builtin('timers'), 'clearTimeout') as Callable | undefined;

export function adoptTimeout(ambient: Ambient, timeout: RealTimeout): void {
  const { _destroyed: isCleared, _idleTimeout: millis, _timerArgs: args = [] } = timeout;
  let callback = timeout._onTimeout;
  if (isCleared || callback === null) return;
  const isHeld = timeout.hasRef();
  unguarded(() => clearTimer?.(timeout));
  let pending: ProcessTimer | undefined;
  const refresh = (): RealTimeout => {
    pending?.cancel();
    if (callback === null) return timeout;
    pending = ambient.after(Math.trunc(millis) * 1_000, () => void callback?.apply(timeout, [...args]));
    pending.keepsRunning?.(isHeld);
    return timeout;
  };
  // Node clears a timer by setting its callback to null. A new callback means that it uses the object again, for a timer of its own.
  const set = (given: Callable | null): void => {
    callback = null;
    pending?.cancel();
    Reflect.deleteProperty(timeout, 'refresh');
    Object.defineProperty(timeout, '_onTimeout', { value: given, writable: true, configurable: true });
  };
  Object.defineProperties(timeout, {
    _onTimeout: { get: () => callback, set, configurable: true },
    refresh: { value: refresh, configurable: true },
  });
  refresh();
}
