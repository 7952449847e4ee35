/** Waits for the gaps of a plan, in the event loop of the process that makes the calls. Longer waits end as I/O does, and are no timers of that process. */
import type { Ambient } from '../../core/ambient.js';
import type { CallDelay, CallGap } from '../../core/call-plan.js';
import { micros } from '../sim.js';

/** A step that waits for a callback goes ahead without one after this time. */
const CALLBACK_WAIT_MS = 500;

/** How a gap has ended: after a delay, or inside a callback with this name. */
export type Waited = CallDelay | { readonly inside: string };

function afterMicrotasks(count: number, work: () => void): void {
  void Promise.resolve().then(count === 1 ? work : () => afterMicrotasks(count - 1, work));
}

export class Timing {
  readonly #process: Ambient;
  /** Each takes one call of a callback, the oldest first. */
  readonly #nested = new Set<(callback: string) => void>();

  constructor(process: Ambient) {
    this.#process = process;
  }

  after(gap: CallGap, work: (waited: Waited) => void): void {
    if (gap === 'callback') return this.#insideCallback(work);
    const run = (): void => work(gap);
    if (gap === 'now') run();
    else if (gap === 'microtask') afterMicrotasks(1, run);
    else if (gap === '3 microtasks') afterMicrotasks(3, run);
    else if (gap === 'turn') this.#process.after(0, run, 'check');
    else this.#process.after(micros(gap), run, 'io');
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.after(ms, () => resolve()));
  }

  /** The code under test has called this callback. */
  enter(callback: string): void {
    const [first] = this.#nested;
    first?.(callback);
  }

  #insideCallback(work: (waited: Waited) => void): void {
    const run = (callback?: string): void => {
      timer.cancel();
      this.#nested.delete(run);
      work(callback === undefined ? CALLBACK_WAIT_MS : { inside: callback });
    };
    const timer = this.#process.after(micros(CALLBACK_WAIT_MS), () => run(), 'io');
    this.#nested.add(run);
  }
}
