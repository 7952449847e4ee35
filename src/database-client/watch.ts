/** A watch: it reads the value to compare with, waits for its transaction to commit, and then for a change. */
import { type Bytes, type DatabaseError, databaseErrorCode as code, type Watch } from '../core/ports.js';
import { equalBytes } from './binary.js';
import { databaseError } from './codes.js';
import type { Connection } from './connection.js';

/** A value that may not be known yet. */
type Known = { readonly value: Bytes | undefined };

export class ClientWatch implements Watch {
  readonly changed: Promise<void>;
  readonly #connection: Connection;
  #resolve!: () => void; // set by the executor of the promise, which runs immediately
  #reject!: (error: DatabaseError) => void; // set in the same way
  /** The value that the transaction saw when it created the watch. */
  #seen: Known | undefined;
  /** The value that the transaction itself wrote to the key after that. */
  #written: Known | undefined;
  #withdraw: ((error: DatabaseError) => void) | undefined;
  #isCommitted = false;
  #settled = false;

  constructor(
    connection: Connection,
    readonly key: string,
  ) {
    this.#connection = connection;
    this.changed = new Promise<void>((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    // A program may drop a watch that it no longer needs. Its rejection must not crash the program.
    this.changed.catch(() => undefined);
    connection.watches.add(this);
  }

  cancel(): void {
    this.fail(databaseError(code.operationCancelled));
  }

  /** Sets the value to compare with. */
  saw(value: Bytes | undefined): void {
    this.#seen = { value };
    this.#compare();
    if (this.#isCommitted) this.activate();
  }

  /** The same transaction writes the key. Undefined if the new value is unknown until the commit. */
  wrote(known: Known | undefined): void {
    if (known === undefined || (this.#written !== undefined && !equalBytes(this.#written.value, known.value))) return this.fire();
    this.#written = known;
    this.#compare();
  }

  /** Called when its transaction has committed. */
  activate(): void {
    this.#isCommitted = true;
    if (this.#settled || this.#seen === undefined) return;
    this.#withdraw = this.#connection.watch(this.key, this.#seen.value, {
      resolve: () => this.fire(),
      reject: (error) => this.fail(error),
    });
  }

  fire(): void {
    if (this.#settle()) this.#resolve();
  }

  fail(error: DatabaseError): void {
    if (!this.#settle()) return;
    this.#reject(error);
    this.#withdraw?.(error);
  }

  #compare(): void {
    if (this.#seen !== undefined && this.#written !== undefined && !equalBytes(this.#seen.value, this.#written.value)) this.fire();
  }

  #settle(): boolean {
    if (this.#settled) return false;
    this.#settled = true;
    this.#connection.watches.delete(this);
    return true;
  }
}
