/** Passes orders from the player of a counterexample to a client, which runs as another simulated process. */
import type { Clock, Micros } from '../../src/core/ports.js';

const POLL_MICROS: Micros = 500;

export class Orders<Order> {
  #waiting: Order[] = [];
  #given = 0;
  #done = 0;
  #over = false;

  give(order: Order): void {
    this.#given += 1;
    this.#waiting.push(order);
  }

  /** Number of orders so far. */
  get given(): number {
    return this.#given;
  }

  /** Whether all orders are done. */
  get idle(): boolean {
    return this.#done === this.#given;
  }

  end(): void {
    this.#over = true;
  }

  /** Begins each order at once, also while others are running, until `end`. */
  async carryOut(clock: Clock, begin: (order: Order) => Promise<void>): Promise<void> {
    while (!this.#over) {
      // Polls, because simulated processes cannot wake each other.
      for (const order of this.#waiting.splice(0)) void begin(order).then(() => (this.#done += 1));
      await clock.sleep(POLL_MICROS);
    }
  }
}
