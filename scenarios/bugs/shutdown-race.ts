/**
 * A shutdown waits until no call is open, but does not stop accepting calls. A call that arrives while the node releases its actors is
 * accepted and never answered.
 */
import { CountingIntake, type Intake } from '../../src/kelpie/calls/intake.js';
import { kelpieBug } from './bug.js';

class NeverClosedIntake implements Intake {
  readonly #calls: CountingIntake;
  readonly #waiters: (() => void)[] = [];
  readonly closed = false;

  constructor(max: number) {
    this.#calls = new CountingIntake(max);
  }

  get open(): number {
    return this.#calls.open;
  }

  enter(depth: number): 'in' | 'closed' | 'full' {
    return this.#calls.enter(depth);
  }

  leave(depth: number): void {
    this.#calls.leave(depth);
    if (this.open === 0) for (const resolve of this.#waiters.splice(0)) resolve();
  }

  close(): Promise<void> {
    return this.open === 0 ? Promise.resolve() : new Promise((resolve) => this.#waiters.push(resolve));
  }
}

export const shutdownRace = kelpieBug({
  id: 'shutdown-race',
  summary: 'A call that arrives during a shutdown is accepted but never gets a response',
  violates: 'closed-intake',
  scenarios: ['failing-nodes', 'shutdown-restart'],
  parts: () => ({ intake: (config) => new NeverClosedIntake(config.mailbox) }),
});
