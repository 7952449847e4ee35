/** A set of numbers below a bound. Coverage keeps the numbers of states and steps in it. */
import type { NumberStore } from './number-store.js';

export class Bits {
  /** Bit `id % 32` of word `id / 32` says whether `id` is a member. */
  readonly words: Uint32Array;

  /**
   * A set of numbers from 0 to `size - 1`.
   * @param store provides the memory; the set has its own when absent.
   */
  constructor(
    readonly size: number,
    store?: NumberStore,
  ) {
    const length = Math.ceil(size / 32);
    this.words = store === undefined ? new Uint32Array(length) : store.take(length);
  }

  /** The set of these numbers, in any order. */
  static of(size: number, ids: Iterable<number>, store?: NumberStore): Bits {
    const bits = new Bits(size, store);
    for (const id of ids) bits.add(id);
    return bits;
  }

  has(id: number): boolean {
    return (((this.words[id >>> 5] ?? 0) >>> (id & 31)) & 1) === 1;
  }

  add(id: number): void {
    const at = id >>> 5;
    this.words[at] = (this.words[at] ?? 0) | (1 << (id & 31));
  }

  /** Adds every member of another set with the same size. */
  union(other: Bits): void {
    const own = this.words;
    const added = other.words;
    for (let at = 0; at < own.length; at++) own[at] = (own[at] ?? 0) | (added[at] ?? 0);
  }

  count(): number {
    let count = 0;
    for (const word of this.words) {
      // Sums of two bits, then of four, then of the bytes.
      const twos = word - ((word >>> 1) & 0x55555555);
      const fours = (twos & 0x33333333) + ((twos >>> 2) & 0x33333333);
      count += Math.imul((fours + (fours >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
    }
    return count;
  }

  /** The members in ascending order. */
  ids(): number[] {
    const ids: number[] = [];
    this.forEach((id) => ids.push(id));
    return ids;
  }

  /** In ascending order. */
  forEach(visit: (id: number) => void): void {
    forEachIn(this.words, visit);
  }

  /** Adds the members of a set of the same size, given by its words. Returns those that are new, in ascending order. */
  addWords(words: Uint32Array): number[] {
    const ids: number[] = [];
    const push = (id: number): void => void ids.push(id);
    for (let at = 0; at < this.words.length; at++) {
      const own = this.words[at] ?? 0;
      const added = (words[at] ?? 0) & ~own;
      this.words[at] = own | added;
      visitWord(at, added, push);
    }
    return ids;
  }

  /** Memory of the set. */
  get bytes(): number {
    return this.words.byteLength;
  }
}

/** Visits the members of a set that is given by its words, in ascending order. */
export function forEachIn(words: Uint32Array, visit: (id: number) => void): void {
  for (let at = 0; at < words.length; at++) visitWord(at, words[at] ?? 0, visit);
}

function visitWord(at: number, word: number, visit: (id: number) => void): void {
  for (let left = word | 0; left !== 0; left &= left - 1) visit(at * 32 + 31 - Math.clz32(left & -left));
}
