/** What the simulator knows of the real servers that run beside it, such as MySQL. */
import type { Run, ServerAnswers } from './run.js';
import { UsageError } from './usage-error.js';

/** Of an error, only the message and the cause reach another thread. */
const CAUSE = 'a real server';

/** A real server is missing, has died, or cannot do what a program asks. The run then has no verdict. */
export const serverError = (message: string): UsageError => new UsageError(message, { cause: CAUSE });

export const isServerError = (error: unknown): error is Error & { readonly cause: typeof CAUSE } =>
  (error as Partial<Error> | undefined)?.cause === CAUSE;

/** How a host that drives a real server reaches its run. */
export interface RealServers {
  /** Ends the run, which then throws this error. */
  abort(error: Error): void;
  /** `collect` is called after the run, if its answers are to be saved. */
  keep(collect: () => ServerAnswers): void;
}

/** The real servers of one run. */
export class ServersOfRun implements RealServers {
  #error: Error | undefined;
  readonly #collectors: (() => ServerAnswers)[] = [];
  readonly #stop: () => void;

  constructor(stop: () => void) {
    this.#stop = stop;
  }

  abort(error: Error): void {
    this.#error ??= error;
    this.#stop();
  }

  keep(collect: () => ServerAnswers): void {
    this.#collectors.push(collect);
  }

  throwIfAborted(): void {
    if (this.#error !== undefined) throw this.#error;
  }

  /** A recorded failure gets its own answers, and those of the runs that have prepared it. */
  withAnswers(
    run: Run,
    isRecorded: boolean,
    prepared?: ServerAnswers,
  ): { readonly run: Run; readonly serverAnswers?: () => ServerAnswers } {
    if (this.#collectors.length === 0 && prepared === undefined) return { run };
    const serverAnswers = (): ServerAnswers => Object.fromEntries(this.#collectors.flatMap((collect) => Object.entries(collect())));
    const isSaved = isRecorded && run.verdict !== 'pass';
    return { run: isSaved ? { ...run, serverAnswers: { ...prepared, ...serverAnswers() } } : run, serverAnswers };
  }
}
