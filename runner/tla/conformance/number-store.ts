/**
 * Allocates short arrays of integers below 2^32 from large blocks. The tracker keeps tens of thousands of them. With memory of their own,
 * they would fragment the memory that runs allocate and free.
 */
const EMPTY = new Uint32Array(0);
/** Large enough that the operating system maps each block separately. */
const NUMBERS_PER_BLOCK = 32_768;

export class NumberStore {
  #block = EMPTY;
  #used = 0;

  /** A new array of zeros. */
  take(length: number): Uint32Array {
    if (this.#used + length > this.#block.length) {
      this.#block = new Uint32Array(Math.max(NUMBERS_PER_BLOCK, length));
      this.#used = 0;
    }
    const start = this.#used;
    this.#used += length;
    return this.#block.subarray(start, this.#used);
  }

  /** A copy of these numbers. */
  keep(numbers: ArrayLike<number>): Uint32Array {
    const kept = this.take(numbers.length);
    kept.set(numbers);
    return kept;
  }

  /** Begins a new block. Arrays that are still in use stay valid. */
  clear(): void {
    this.#block = EMPTY;
    this.#used = 0;
  }
}
