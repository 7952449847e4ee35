/**
 * The embedded store as one transaction of the client sees it. Its timeout has a timer only while something waits. Most transactions only read and
 * are never ended, and a timer would keep each of them, and the process, alive.
 */
import type { Bytes, DatabaseError, Micros, Random, Timer } from '../../core/ports.js';
import type { Cancellable, Connection, Session, Waiter } from '../../database-client/connection.js';
import { keyOf } from './key-order.js';
import { EmbeddedSession } from './session.js';
import type { TransactionStore } from './transaction-store.js';

interface Timeout {
  readonly dueMicros: Micros;
  readonly expire: (cause?: string) => void;
}

export class EmbeddedConnection implements Connection {
  readonly #store: TransactionStore;
  #timeout: Timeout | undefined;
  #reserveShare = 0;

  constructor(store: TransactionStore) {
    this.#store = store;
  }

  get watches(): Set<Cancellable> {
    return this.#store.watches.open;
  }

  closedError(): DatabaseError | undefined {
    return this.#store.closedError();
  }

  random(): Random {
    return this.#store.random;
  }

  openSession(): Session {
    return new EmbeddedSession(
      this.#store,
      () => this.#timeoutTimer(),
      () => this.#reserveShare,
    );
  }

  useReserve(share: number): void {
    this.#reserveShare = share;
  }

  watch(key: string, expected: Bytes | undefined, waiter: Waiter<void>): () => void {
    return this.#store.watches.activate({ key: keyOf(key), expected, waiter });
  }

  backOff(micros: Micros, callback: () => void): Cancellable {
    const timeout = this.#timeoutTimer();
    const wait = this.#store.clock.after(micros, () => {
      timeout?.cancel();
      callback();
    });
    return {
      cancel() {
        timeout?.cancel();
        wait.cancel();
      },
    };
  }

  startTimeout(micros: Micros, expire: Timeout['expire']): Cancellable {
    this.#timeout = { dueMicros: this.#store.clock.monotonicMicros() + micros, expire };
    return {
      cancel: () => {
        this.#timeout = undefined;
      },
    };
  }

  checkTimeout(): void {
    if (this.#timeout !== undefined && this.#store.clock.monotonicMicros() >= this.#timeout.dueMicros) this.#expire(this.#timeout);
  }

  #timeoutTimer(): Timer | undefined {
    const timeout = this.#timeout;
    const { clock } = this.#store;
    return timeout && clock.after(Math.max(0, timeout.dueMicros - clock.monotonicMicros()), () => this.#expire(timeout));
  }

  #expire(timeout: Timeout): void {
    if (this.#timeout !== timeout) return;
    this.#timeout = undefined;
    timeout.expire(this.#store.stall);
  }
}
