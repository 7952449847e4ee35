/**
 * A stop request wakes the code that waits for it and is not stored. A request that arrives before anything waits is lost, and the node
 * keeps running.
 */
import type { StopSignal } from '../../src/kelpie/primitives/stop-signal.js';
import { kelpieBug } from './bug.js';

class UnstoredStopSignal implements StopSignal {
  #raised = false;
  readonly #waiters: (() => void)[] = [];

  get raised(): boolean {
    return this.#raised;
  }

  raise(): void {
    for (const resolve of this.#waiters.splice(0)) {
      this.#raised = true;
      resolve();
    }
  }

  wait(): Promise<void> {
    return new Promise((resolve) => this.#waiters.push(resolve));
  }
}

export const shutdownSignalMissed = kelpieBug({
  id: 'shutdown-signal-missed',
  summary: 'A stop request is lost when it arrives too early',
  violates: 'stops-in-time',
  parts: () => ({ stopSignal: () => new UnstoredStopSignal() }),
});
