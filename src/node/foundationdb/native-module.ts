/** The native addon of the package `foundationdb`. Every cluster file leads to the one database of the simulation. */
import type { RunningProcess } from '../../core/environment.js';
import { DatabaseError, type TransactionOptions } from '../../core/ports.js';
import { NativeTransaction } from './native-transaction.js';
import { databaseOption } from './options.js';
import { type ErrorClass, Results } from './results.js';

const PREDICATE = { retryable: 50_000, maybeCommitted: 50_001 } as const;

export class NativeModule {
  /** The package sets it. */
  FDBError!: ErrorClass;
  readonly #running: RunningProcess;
  readonly #results: Results;

  constructor(running: RunningProcess) {
    this.#running = running;
    this.#results = new Results(running, () => this.FDBError);
  }

  /** The package itself refuses to open a database before one of these calls. */
  setAPIVersion(): void {}

  setAPIVersionImpl(): void {}

  /** These concern TLS, traces and threads of the client, none of which changes a result. */
  setNetworkOption(): void {}

  startNetwork(): void {}

  /** The package exports it without its object. */
  readonly stopNetwork = (): void => this.#results.stop();

  createDatabase(): object {
    let defaults: TransactionOptions = {};
    return {
      createTransaction: () => new NativeTransaction(this.#running, this.#results, defaults),
      setOption: (code: number, value: unknown): void => {
        defaults = { ...defaults, ...this.#results.now(() => databaseOption(this.#running, code, value)) };
      },
      // Pending calls go on, as in the real client.
      close: () => undefined,
    };
  }

  errorPredicate(predicate: number, code: number): boolean {
    const { retryable, maybeCommitted } = new DatabaseError(code, '');
    if (predicate === PREDICATE.retryable) return retryable;
    return predicate === PREDICATE.maybeCommitted ? maybeCommitted : retryable && !maybeCommitted;
  }
}
