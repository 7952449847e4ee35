/** The Random port on a source of random bytes. A fork continues the same source. */
import type { Random } from './ports.js';

const WORD = 2 ** 32;

export class ByteRandom implements Random {
  readonly #fill: (bytes: Uint8Array) => void;
  readonly #pool: DataView;
  #used: number;

  /** @param poolBytes how many bytes are fetched at once for integers; a multiple of 4. */
  constructor(fill: (bytes: Uint8Array) => void, poolBytes: number) {
    this.#fill = fill;
    this.#pool = new DataView(new ArrayBuffer(poolBytes));
    this.#used = poolBytes;
  }

  int(bound: number): number {
    if (!Number.isSafeInteger(bound) || bound < 1)
      throw new RangeError(`the bound of a random integer must be an integer from 1 to 2^53 - 1, is ${bound}`);
    const span = bound <= WORD ? WORD : 2 ** 53;
    // Draws from the incomplete last part of the range are discarded. Otherwise small results would be more likely.
    const fair = span - (span % bound);
    for (;;) {
      const drawn = span === WORD ? this.#word() : (this.#word() >>> 11) * WORD + this.#word();
      if (drawn < fair) return drawn % bound;
    }
  }

  between(min: number, max: number): number {
    if (!Number.isSafeInteger(min) || !Number.isSafeInteger(max) || min > max) {
      throw new RangeError(`a random range needs two integers in ascending order, got ${min} to ${max}`);
    }
    return min + this.int(max - min + 1);
  }

  chance(numerator: number, denominator: number): boolean {
    return this.int(denominator) < numerator;
  }

  pick<T>(items: readonly T[]): T {
    if (items.length === 0) throw new RangeError('cannot pick from an empty list');
    return items[this.int(items.length)] as T; // the index is below the length
  }

  shuffle<T>(items: readonly T[]): T[] {
    const rest = [...items];
    const shuffled: T[] = [];
    while (rest.length > 0) {
      const at = this.int(rest.length);
      shuffled.push(rest[at] as T); // the index is below the length
      const last = rest.pop() as T; // the list is not empty
      if (at < rest.length) rest[at] = last;
    }
    return shuffled;
  }

  bytes(length: number): Uint8Array {
    if (!Number.isSafeInteger(length) || length < 0)
      throw new RangeError(`a number of random bytes must be an integer of at least 0, is ${length}`);
    const bytes = new Uint8Array(length);
    this.#fill(bytes);
    return bytes;
  }

  fork(_label: string): Random {
    return new ByteRandom(this.#fill, this.#pool.byteLength);
  }

  #word(): number {
    if (this.#used === this.#pool.byteLength) {
      this.#fill(new Uint8Array(this.#pool.buffer));
      this.#used = 0;
    }
    const word = this.#pool.getUint32(this.#used);
    this.#used += 4;
    return word;
  }
}
