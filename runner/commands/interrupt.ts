/** Turns Ctrl-C into an abort signal for long work. */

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

/** Runs `work` with a signal that aborts on SIGINT or SIGTERM. A second signal ends the process at once. */
export async function interruptible<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const controller = new AbortController();
  const release = (): void => {
    for (const name of SIGNALS) process.removeListener(name, stop);
  };
  const stop = (): void => {
    controller.abort(new Interrupted());
    setTimeout(release, COPY_WITHIN_MS).unref();
  };
  for (const name of SIGNALS) process.on(name, stop);
  try {
    return await work(controller.signal);
  } finally {
    release();
  }
}
