/** How results get from the network thread of FoundationDB's client to JavaScript: through a short queue, in a later turn of the event loop. */
import type { RunningProcess } from '../../core/environment.js';
import { DatabaseError } from '../../core/ports.js';

export type ErrorClass = new (message: string, code: number) => Error;
export type Callback<T> = (error: unknown, result?: T) => void;

const QUEUE_LENGTH = 16;

function handedTo<T>(callback: Callback<T> | undefined, result: Promise<T>): Promise<T> | undefined {
  if (callback === undefined) return result;
  result.then((value) => callback(null, value), callback);
  return undefined;
}

export class Results {
  readonly #running: RunningProcess;
  readonly #errorClass: () => ErrorClass;
  #queued = 0;

  constructor(running: RunningProcess, errorClass: () => ErrorClass) {
    this.#running = running;
    this.#errorClass = errorClass;
  }

  /** A call that keeps the process running until its result has arrived. */
  of<T>(call: () => Promise<T>, callback?: Callback<T>): Promise<T> | undefined {
    return handedTo(callback, this.#deliver(call).finally(this.#running.hold()));
  }

  unheld<T>(call: () => Promise<T>, callback?: Callback<T>): Promise<T> | undefined {
    return handedTo(callback, this.#deliver(call));
  }

  /** For a call that returns at once. */
  now<T>(call: () => T): T {
    try {
      return call();
    } catch (error) {
      throw this.#translated(error);
    }
  }

  /** The real package waits here for its network thread, which waits for room in the queue. */
  stop(): void {
    if (this.#queued <= QUEUE_LENGTH) return;
    this.#running.failRunOnError();
    throw new Error(
      `the package foundationdb would hang at exit: ${this.#queued} results are undelivered, and its queue holds ${QUEUE_LENGTH}. Await pending calls and cancelled watches before the process exits`,
    );
  }

  async #deliver<T>(call: () => Promise<T>): Promise<T> {
    try {
      return await call();
    } catch (error) {
      throw this.#translated(error);
    } finally {
      this.#queued++;
      await new Promise((resolve) => setImmediate(resolve));
      this.#queued--;
    }
  }

  #translated(error: unknown): unknown {
    if (!(error instanceof DatabaseError)) return error;
    const FdbError = this.#errorClass();
    return new FdbError(error.message.replace(/ \(\d+\)$/, ''), error.code);
  }
}
