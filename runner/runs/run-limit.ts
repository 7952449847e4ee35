/** Ends a rerun that takes more than is left of a budget. Without a fault, a run may take many times as long as with it. */
import type { Watching } from '../../src/core/watching.js';
import { unguarded } from '../../src/sim/guard/gate.js';
import { startMeasuring } from './work.js';

export interface RunLimit {
  readonly work: number;
  /** See `startBusyClock`. */
  readonly busyMs: number;
}

/** A limit on work ends a run at the same event on every machine, and one on time does not. */
export type Limited = 'work' | 'time';

type OnProgress = NonNullable<Watching['onProgress']>;

/** Saved before a simulated process replaces it. */
const cpuUsage = process.cpuUsage.bind(process);

/** Returns how much of `ms` is left, counting only the time in which the process had a CPU. So other work on the machine takes none of it. */
export function startBusyClock(ms: number): () => number {
  const begunMs = performance.now();
  const begunCpu = cpuUsage();
  return () => {
    const { user, system } = cpuUsage(begunCpu);
    return ms - Math.min(performance.now() - begunMs, (user + system) / 1_000);
  };
}

/** To read the CPU time takes as long as some events. */
const CALLS_PER_READING = 8;

export class LimitWatch {
  /** Set when it has ended the run. */
  reached: Limited | undefined;
  readonly #work: number;
  readonly #workOf = startMeasuring();
  readonly #msLeft: () => number;

  /** Create it right before the run. */
  constructor({ work, busyMs }: RunLimit) {
    this.#work = work;
    this.#msLeft = startBusyClock(busyMs);
  }

  /** @param watchdog is called first. Real work, for which `events` is 0, cannot be ended. */
  after(watchdog: OnProgress | undefined): OnProgress {
    let calls = 0;
    return (events, simMicros, node) => {
      const reason = watchdog?.(events, simMicros, node);
      if (reason !== undefined || events === 0) return reason;
      if (this.#workOf({ events }) > this.#work) this.reached = 'work';
      else if (++calls % CALLS_PER_READING === 0 && unguarded(this.#msLeft) < 0) this.reached = 'time';
      return this.reached && 'the budget of reruns ran out';
    };
  }
}
