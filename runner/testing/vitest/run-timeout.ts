/** Vitest's timeouts of a test and its hooks, in the simulated time of one run. */
import type { Clock } from '../../../src/core/ports.js';
import type { Stage } from '../../../src/core/scenario.js';
import { TIMER_MILLIS_MAX } from '../../../src/core/time.js';

export interface TestTimeout {
  /** 0 for none. */
  readonly ms: number;
  /** Whether it follows the function of the test. Other timeouts are not meant for the minutes that a test with `sim` simulates. */
  readonly isOwn: boolean;
}

export class RunTimeout {
  /** Set when the test or a hook has used `sim`. */
  usesSim = false;
  readonly ofTest: TestTimeout;
  readonly #clock: Clock;
  readonly #stage: Stage;
  #reject: ((error: Error) => void) | undefined;

  constructor(ofTest: TestTimeout, clock: Clock, stage: Stage) {
    this.ofTest = ofTest;
    this.#clock = clock;
    this.#stage = stage;
  }

  /** Rejects if a timeout expires before the work ends. */
  race<T>(work: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#reject = reject;
      work.then(resolve, reject);
    });
  }

  /** Returns the function that cancels it. */
  start(what: 'Test' | 'Hook', { ms, isOwn }: TestTimeout): () => void {
    if (!(ms > 0 && ms < TIMER_MILLIS_MAX)) return () => undefined;
    let excusedMicros = this.#stage.excusedMicros();
    const expire = (): void => {
      const addedMicros = this.#stage.excusedMicros() - excusedMicros;
      excusedMicros += addedMicros;
      if (addedMicros > 0) return void (timer = this.#clock.after(Math.max(addedMicros, ms * 1_000), expire));
      // Faults may hold a correct test up for any time.
      if ((this.usesSim && !isOwn) || this.#stage.quietSinceMicros() !== 0) return;
      this.#reject?.(
        new Error(`${what} timed out in ${ms}ms of simulated time. If it is meant to take longer, pass a timeout as its last argument.`),
      );
    };
    let timer = this.#clock.after(ms * 1_000, expire);
    return () => timer.cancel();
  }
}
