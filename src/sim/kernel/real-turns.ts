/** Where the kernel needs turns of the real event loop between its events. */
import { macrotask } from './drain.js';
import type { Presences } from './presences.js';
import type { Process } from './process.js';

interface Turning {
  current: Process | undefined;
  readonly presences: Presences;
}

/**
 * Lets the real loop turn until native code has nothing more to do for the current process. No process is current meanwhile, unless native code
 * calls into this one. It is current again when `then` is called.
 */
export function turnRealLoop(kernel: Turning, inMacrotask: (callback: () => void) => void, then: () => void): void {
  const process = kernel.current;
  if (process?.native === undefined) return then();
  const { native } = process;
  let hasEntered = false;
  kernel.current = undefined;
  kernel.presences.switchTo(undefined);
  native(() => {
    hasEntered = true;
    kernel.current = process;
    kernel.presences.switchTo(process.presence);
  });
  const finish = (): void => {
    kernel.current = process;
    then();
  };
  // Only an immediate follows the native ones directly.
  macrotask(() => {
    native(undefined);
    if (hasEntered) turnRealLoop(kernel, inMacrotask, then);
    else if (inMacrotask === macrotask) finish();
    else inMacrotask(finish);
  });
}

/**
 * Gives each event its own macrotask, where microtasks cannot be drained in place.
 * @param step runs one event, and returns false at the end of the run
 * @param settle called after the microtasks of an event. The next event waits for what it returns.
 */
export function runByMacrotasks(
  kernel: Turning,
  step: () => boolean,
  settle: () => Promise<void> | undefined,
  reject: (error: unknown) => void,
): void {
  let isOver = false;
  const attempt = (work: () => void) => (): void => {
    try {
      if (!isOver) work();
    } catch (error) {
      isOver = true;
      reject(error);
    }
  };
  const first = attempt(() => {
    isOver = !step();
  });
  const settled = attempt(() => {
    const waiting = settle();
    if (waiting === undefined) next();
    else waiting.then(next, reject);
  });
  const second = attempt(() => turnRealLoop(kernel, macrotask, settled));
  // Nothing comes between immediates that were set together, so no callback of the host is taken for code of the simulated process.
  const next = (): void => {
    macrotask(first);
    macrotask(second);
  };
  next();
}
