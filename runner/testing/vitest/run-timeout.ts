/** Vitest's timeout of a test, in the simulated time of one run. */
import type { Clock, Timer } from '../../../src/core/ports.js';
import type { Stage } from '../../../src/core/scenario.js';

export interface TestTimeout {
  /** 0 for none. */
  readonly ms: number;
  /** Whether it follows the function of the test. Other timeouts are not meant for the minutes that a test with `sim` simulates. */
  readonly isOwn: boolean;
}

export class RunTimeout {
  /** Rejects when the time is over, and never resolves. */
  readonly expired: Promise<never>;
  /** Set when the test or a hook has used `sim`. */
  usesSim = false;
  readonly #start: () => Timer;
  #timer: Timer | undefined;

  constructor({ ms, isOwn }: TestTimeout, clock: Clock, stage: Stage<unknown>) {
    let reject: (error: Error) => void;
    this.expired = new Promise((_resolve, given) => (reject = given));
    const expire = (): void => {
      // Faults may hold a correct test up for any time.
      if ((this.usesSim && !isOwn) || stage.quietSinceMicros() !== 0) return;
      reject(new Error(`Test timed out in ${ms}ms of simulated time. If it is meant to take longer, pass a timeout as its last argument.`));
    };
    this.#start = () => clock.after(ms * 1_000, expire);
  }

  start(): void {
    this.#timer = this.#start();
  }

  end(): void {
    this.#timer?.cancel();
  }
}
