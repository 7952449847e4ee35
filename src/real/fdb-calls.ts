/**
 * The calls that are pending in the package `foundationdb`. It queues 16 results for the event loop, and a further one blocks its network thread,
 * for which it waits at exit. So a process may exit only after the results of all cancelled calls have arrived.
 */

/** Cancelled calls end within milliseconds. This only bounds a client that is stuck. */
const END_MILLIS_MAX = 5_000;

export class PendingCalls {
  readonly #cancels = new Map<Promise<unknown>, () => void>();

  add<T>(call: Promise<T>, cancel: () => void): Promise<T> {
    this.#cancels.set(call, cancel);
    const ended = (): void => void this.#cancels.delete(call);
    call.then(ended, ended);
    return call;
  }

  async cancelAll(): Promise<void> {
    const ended = Promise.allSettled(this.#cancels.keys());
    for (const cancel of this.#cancels.values()) cancel();
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise((resolve) => {
      timer = setTimeout(resolve, END_MILLIS_MAX);
    });
    await Promise.race([ended, late]);
    clearTimeout(timer);
  }
}
