/**
 * Ends code that never returns, in the thread in which it runs. A second thread sees that nothing moves and terminates the execution
 * through the inspector; the process continues. Node keeps the stack of its async hooks right only where the code was called from a
 * message port, so simulations that are watched run in such macrotasks.
 */
import { isMainThread, MessageChannel, Worker } from 'node:worker_threads';

/** Two counters that both threads see. */
const BEAT = 0;
const STATE = 1;
const IDLE = 0;
const RUNNING = 1;
const TERMINATED = 2;
const LOOK_MS = 50;

/** Runs in the second thread. Terminates once the beat has stood still for the time-out. */
const WATCH = `
const { Session } = require('node:inspector');
const { workerData: { shared, timeoutMs } } = require('node:worker_threads');
const numbers = new Int32Array(shared);
let beat = -1;
let since = 0;
setInterval(() => {
  const now = Date.now();
  const current = Atomics.load(numbers, ${BEAT});
  if (current !== beat || Atomics.load(numbers, ${STATE}) !== ${RUNNING}) {
    beat = current;
    since = now;
  } else if (now - since >= timeoutMs) {
    const session = new Session();
    session.connectToMainThread();
    Atomics.store(numbers, ${STATE}, ${TERMINATED});
    session.post('Runtime.terminateExecution', () => session.disconnect());
  }
}, ${LOOK_MS});
`;

export class HangWatch {
  readonly #numbers = new Int32Array(new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT));
  readonly #timeoutMs: number;
  #worker: Worker | undefined;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  /** Only the main thread of a process can be watched: the inspector reaches no other from here. */
  static get isPossible(): boolean {
    return isMainThread;
  }

  /**
   * Called for every step of a simulation, with the number of steps so far. Returns the reason when the last one had to be terminated. Real work,
   * before which the number is 0, is not watched.
   */
  readonly beat = (events: number): string | undefined => {
    // Only this thread writes the beat, and atomic operations are slow.
    this.#numbers[BEAT] = (this.#numbers[BEAT] ?? 0) + 1;
    const state = events === 0 ? IDLE : RUNNING;
    if (this.#numbers[STATE] === state) return undefined;
    if (this.#isTerminated) return this.#reason;
    Atomics.compareExchange(this.#numbers, STATE, state === IDLE ? RUNNING : IDLE, state);
    return undefined;
  };

  get #isTerminated(): boolean {
    return Atomics.load(this.#numbers, STATE) === TERMINATED;
  }

  get #reason(): string {
    return `the program did not return within ${this.#timeoutMs / 1_000} s of real time: look for a loop that never ends`;
  }

  /** Runs a callback in a macrotask whose execution can be terminated. */
  readonly macrotask = (callback: () => void): void => {
    const { port1, port2 } = new MessageChannel();
    port1.once('message', () => {
      port1.close();
      callback();
    });
    port2.postMessage(null);
  };

  /** Watches until `end`. `hung` resolves, with the reason, when the execution had to be terminated. */
  begin(): { readonly hung: Promise<string>; end(): void } {
    if (this.#worker === undefined) {
      this.#worker = new Worker(WATCH, {
        eval: true,
        // Flags of the caller, such as --input-type, are not for this script.
        execArgv: [],
        workerData: { shared: this.#numbers.buffer, timeoutMs: this.#timeoutMs },
      });
      this.#worker.unref();
    }
    Atomics.store(this.#numbers, STATE, RUNNING);
    this.beat(1);
    let looking: NodeJS.Timeout | undefined;
    const hung = new Promise<string>((resolve) => {
      looking = setInterval(() => {
        if (this.#isTerminated) resolve(this.#reason);
      }, LOOK_MS);
    });
    return {
      hung,
      end: () => {
        clearInterval(looking);
        Atomics.store(this.#numbers, STATE, IDLE);
      },
    };
  }
}
