/** Turns Ctrl-C into an abort signal for long work. */
import { setImmediate } from 'node:timers/promises';

/** The reason of the abort signal when the user interrupts a command. */
export class Interrupted extends Error {
  override readonly name = 'Interrupted';
  constructor() {
    super('interrupted by a signal');
  }
}

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;
/** Ctrl-C reaches both `npx` and the command, and `npx` can forward it. A signal that follows so soon is that copy. */
const COPY_WITHIN_MS = 300;

/** One for each running `interruptible`. */
const listeners = new Set<() => void>();
let blocking = 0;

/** With a listener, a signal waits for the event loop. Without one, the system ends the process. */
function listen(listener: () => void): void {
  for (const name of SIGNALS) {
    process.removeListener(name, listener);
    if (blocking === 0 && listeners.has(listener)) process.on(name, listener);
  }
}

/** After something else has taken the signals. */
export const listenAgain = (): void => listeners.forEach(listen);

/** Runs `work` with a signal that aborts on SIGINT or SIGTERM. A second signal ends the process at once. */
export async function interruptible<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const controller = new AbortController();
  const release = (): void => {
    listeners.delete(stop);
    listen(stop);
  };
  const stop = (): void => {
    controller.abort(new Interrupted());
    setTimeout(release, COPY_WITHIN_MS).unref();
  };
  listeners.add(stop);
  listen(stop);
  try {
    return await work(controller.signal);
  } finally {
    release();
  }
}

/** Node drops a signal whose listener is removed before the event loop has polled. Only the second turn is sure to follow a poll. */
async function deliverPendingSignals(): Promise<void> {
  await setImmediate();
  await setImmediate();
}

/** For work that may block the main thread, as a user's code or a debugger does: meanwhile the first signal ends the process. */
export async function killable<T>(work: () => Promise<T>): Promise<T> {
  if (listeners.size > 0) await deliverPendingSignals();
  blocking++;
  listeners.forEach(listen);
  try {
    return await work();
  } finally {
    blocking--;
    listeners.forEach(listen);
  }
}
