/** A result that cannot be saved must not hide a finding. So a command goes on, prints what it has found, and ends with the first error. */
import type { UsageError } from '../../src/core/usage-error.js';
import { errorOf, isOutOfSpace } from './write-whole.js';

export class LaterErrors {
  #first: UsageError | undefined;

  /** Resolves to whether it was written. */
  async attempt(writing: Promise<unknown>): Promise<boolean> {
    const error = await errorOf(writing);
    this.#first ??= error;
    return error === undefined;
  }

  /** For a write before any work. A wrong path rejects at once, and only a full disk is kept for later. */
  async attemptFirst(writing: Promise<unknown>): Promise<void> {
    await this.attempt(writing);
    if (this.#first !== undefined && !isOutOfSpace(this.#first)) throw this.#first;
  }

  throwFirst(): void {
    if (this.#first !== undefined) throw this.#first;
  }
}
