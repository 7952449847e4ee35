/**
 * Ends code that never returns, in the thread in which it runs. A second thread sees that nothing moves and terminates the execution
 * through the inspector; the process continues. Node survives that only where the code was called from a message port, so simulations that
 * are watched run in such macrotasks.
 */
import { isMainThread, MessageChannel, Worker } from 'node:worker_threads';
import { preparation } from '../runs/progress.js';
import { LastCall, WALL_FACTOR } from '../runs/stall.js';
import { watchLongEvents } from '../runs/recording/endless-calls.js';
import { unguarded } from '../../src/sim/guard/gate.js';

/** Four numbers that both threads see. */
const BEAT = 0;
const STATE = 1;
/** 1 once the request to terminate waits behind the call of `BEFORE_TERMINATION`. */
const REQUESTED = 2;
/** 1 during an event that has hung in another thread. */
const IS_KNOWN = 3;
const KNOWN_HANG_MS = 1_000;
const IDLE = 0;
const RUNNING = 1;
const TERMINATED = 2;
/** The last look before the termination. */
const HOLDING = 3;
const LOOK_MS = 50;
/** Key of a global function, which is all that the inspector can call. */
const BEFORE_TERMINATION = 'kelpie-dst.beforeTermination';

/** Runs in the second thread. Terminates once the beat has stood still for the timeout, by the rule of `Stall`. */
const WATCH = `
const { Session } = require('node:inspector');
const { workerData: { shared, usualMs } } = require('node:worker_threads');
const numbers = new Int32Array(shared);
let beat = -1;
let since = 0;
let usedBefore = process.cpuUsage();
setInterval(() => {
  const now = performance.now();
  const timeoutMs = numbers[${IS_KNOWN}] === 1 ? ${KNOWN_HANG_MS} : usualMs;
  const current = Atomics.load(numbers, ${BEAT});
  const { user, system } = process.cpuUsage(usedBefore);
  if (current !== beat || Atomics.load(numbers, ${STATE}) !== ${RUNNING}) {
    beat = current;
    since = now;
    usedBefore = process.cpuUsage();
  } else if (now - since >= timeoutMs * ((user + system) / 1000 >= timeoutMs ? 1 : ${WALL_FACTOR})) {
    if (Atomics.compareExchange(numbers, ${STATE}, ${RUNNING}, ${HOLDING}) !== ${RUNNING}) return;
    Atomics.wait(numbers, ${STATE}, ${HOLDING}, ${LOOK_MS});
    if (Atomics.load(numbers, ${STATE}) !== ${HOLDING}) return;
    const session = new Session();
    session.connectToMainThread();
    session.post('Runtime.evaluate', { expression: "globalThis[Symbol.for('${BEFORE_TERMINATION}')]()" });
    session.post('Runtime.terminateExecution', () => session.disconnect());
    Atomics.store(numbers, ${REQUESTED}, 1);
  }
}, ${LOOK_MS});
`;

/**
 * Node aborts the process if code is terminated inside of an async context, as the callbacks of timers and ticks are. The only thing that clears
 * its stack of contexts is the handling of an uncaught error.
 */
function leaveAsyncContexts(): void {
  if (process.hasUncaughtExceptionCaptureCallback()) return;
  const { _fatalException: handle } = process as unknown as { _fatalException(error: Error): void };
  process.setUncaughtExceptionCaptureCallback(() => undefined);
  handle(new Error('a simulated program hangs, and is terminated'));
  process.setUncaughtExceptionCaptureCallback(null);
}

export class HangWatch {
  /** The runs that it has terminated. */
  hangs = 0;
  readonly #numbers = new Int32Array(new SharedArrayBuffer(4 * Int32Array.BYTES_PER_ELEMENT));
  readonly #timeoutMs: number;
  readonly #lastCall = new LastCall();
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
  readonly beat = (events: number, simMicros?: number): string | undefined => {
    const { hungAt } = preparation;
    if (hungAt !== undefined) this.#numbers[IS_KNOWN] = Number(hungAt.events === events && hungAt.simMicros === simMicros);
    // Only this thread writes the beat, and atomic operations are slow.
    this.#numbers[BEAT] = (this.#numbers[BEAT] ?? 0) + 1;
    const state = events === 0 ? IDLE : RUNNING;
    if (this.#numbers[STATE] === state) return undefined;
    if (this.wasTerminated()) return this.#reason;
    Atomics.compareExchange(this.#numbers, STATE, state === IDLE ? RUNNING : IDLE, state);
    return undefined;
  };

  /**
   * Every tick of a simulation asks this. An endless chain of ticks waits here for its termination: between two ticks, Node could enter an
   * async context after `leaveAsyncContexts`.
   */
  readonly wasTerminated = (): boolean => {
    if (Atomics.load(this.#numbers, STATE) === HOLDING) for (;;);
    return this.#isTerminated;
  };

  get #isTerminated(): boolean {
    return Atomics.load(this.#numbers, STATE) === TERMINATED;
  }

  get #reason(): string {
    const reason = `the program did not return within ${this.#timeoutMs / 1_000} s of CPU time: look for a loop that never ends`;
    return this.#lastCall.addTo(reason, this.#timeoutMs);
  }

  /** Interrupts the code that hangs. That code must not continue before it is terminated, or it would enter a context again. */
  readonly #beforeTermination = (): void => {
    // The guard asks `wasTerminated` too, and must not be held here.
    Atomics.store(this.#numbers, STATE, IDLE);
    unguarded(leaveAsyncContexts);
    Atomics.store(this.#numbers, STATE, TERMINATED);
    while (Atomics.load(this.#numbers, REQUESTED) === 0);
  };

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
        workerData: { shared: this.#numbers.buffer, usualMs: this.#timeoutMs },
      });
      this.#worker.unref();
    }
    Reflect.defineProperty(globalThis, Symbol.for(BEFORE_TERMINATION), { value: this.#beforeTermination, configurable: true });
    Atomics.store(this.#numbers, REQUESTED, 0);
    // Until the first event the run is loading.
    Atomics.store(this.#numbers, STATE, IDLE);
    const unwatch = watchLongEvents(
      () => this.#numbers[BEAT] ?? 0,
      (sentence) => this.#lastCall.note(sentence),
    );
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
        unwatch();
        if (this.#isTerminated) this.hangs++;
        Atomics.store(this.#numbers, STATE, IDLE);
      },
    };
  }
}
