/** A set of numbers below a bound. Coverage keeps the numbers of states and steps in it. */
import type { NumberStore } from './number-store.js';

export class Bits {
  readonly #words: Uint32Array;

  /**
   * A set of numbers from 0 to `size - 1`.
   * @param store provides the memory; the set has its own when absent.
   */
  constructor(
    readonly size: number,
    store?: NumberStore,
  ) {
    const length = Math.ceil(size / 32);
    this.#words = store === undefined ? new Uint32Array(length) : store.take(length);
  }

  /** The set of these numbers, in any order. */
  static of(size: number, ids: Iterable<number>, store?: NumberStore): Bits {
    const bits = new Bits(size, store);
    for (const id of ids) bits.add(id);
    return bits;
  }

  has(id: number): boolean {
    return (((this.#words[id >>> 5] ?? 0) >>> (id & 31)) & 1) === 1;
  }

  add(id: number): void {
    const at = id >>> 5;
    this.#words[at] = (this.#words[at] ?? 0) | (1 << (id & 31));
  }

  /** Adds every member of another set with the same size. */
  union(other: Bits): void {
    const own = this.#words;
    const added = other.#words;
    for (let at = 0; at < own.length; at++) own[at] = (own[at] ?? 0) | (added[at] ?? 0);
  }

  count(): number {
    let count = 0;
    for (const word of this.#words) {
      // Sums of two bits, then of four, then of the bytes.
      const twos = word - ((word >>> 1) & 0x55555555);
      const fours = (twos & 0x33333333) + ((twos >>> 2) & 0x33333333);
      count += Math.imul((fours + (fours >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
    }
    return count;
  }

  /** The members in ascending order. */
  ids(): number[] {
    const ids = Array<number>(this.count());
    let length = 0;
    for (let at = 0; at < this.#words.length; at++) {
      let left = this.#words[at] ?? 0;
      while (left !== 0) {
        const lowest = 31 - Math.clz32(left & -left);
        ids[length++] = at * 32 + lowest;
        left &= left - 1;
      }
    }
    return ids;
  }

  /** Memory of the set. */
  get bytes(): number {
    return this.#words.byteLength;
  }
}
