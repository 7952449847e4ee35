/** Scans pause so that other work of the process can run. A read must not see later writes of its transaction, so a write first completes them. */

/** Yields where it may pause. */
export type Scan<T> = Generator<void, T, undefined>;

export class LongReads {
  readonly #paused = new Set<() => void>();

  /** Starts the scan at once. If `pause` rejects, so does the scan. */
  async run<T>(scan: Scan<T>, pause: () => Promise<void>): Promise<T> {
    let step = scan.next();
    let failure: unknown;
    const complete = (): void => {
      try {
        while (step.done !== true) step = scan.next();
      } catch (error) {
        failure = error;
      }
    };
    const isDone = (): boolean => step.done === true;
    this.#paused.add(complete);
    try {
      while (!isDone()) {
        // Thrown inside, the error closes the cursors of the scan.
        await pause().catch((error: unknown) => scan.throw(error));
        if (failure !== undefined) throw failure;
        if (!isDone()) step = scan.next();
      }
      return step.value as T;
    } finally {
      this.#paused.delete(complete);
    }
  }

  completeAll(): void {
    for (const complete of this.#paused) complete();
    this.abandon();
  }

  /** Their snapshot is gone, and they fail after their pause. */
  abandon(): void {
    this.#paused.clear();
  }
}
