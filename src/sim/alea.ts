/**
 * Johannes Baagøe's generator Alea: multiply-with-carry in exact floating point, seeded from a text. It gives the numbers of `seedrandom`,
 * whose generators cost much more to create, and a run creates hundreds.
 */
const TWO_32 = 2 ** 32;
const MULTIPLIER = 2_091_639;
const HASH_START = 0xefc8249d;
const HASH_FACTOR = 0.02519603282416938;

/** Continues the hash with this text. The result may have a fraction, which the next call needs. */
function hashed(before: number, text: string): number {
  let hash = before;
  for (let at = 0; at < text.length; at++) {
    const first = HASH_FACTOR * (hash + text.charCodeAt(at));
    const firstWhole = first >>> 0;
    const second = (first - firstWhole) * firstWhole;
    const secondWhole = second >>> 0;
    hash = secondWhole + (second - secondWhole) * TWO_32;
  }
  return hash;
}

/** The difference of two hashes, as a number from 0 to below 1. */
const fractionOf = (one: number, other: number): number => (((one >>> 0) - (other >>> 0)) >>> 0) / TWO_32;

const BLANK_1 = hashed(HASH_START, ' ');
const BLANK_2 = hashed(BLANK_1, ' ');
const BLANK_3 = hashed(BLANK_2, ' ');

export class Alea {
  #oldest = 0.5;
  #middle = 0.5;
  #newest = 0.5;
  #carry = 1;

  constructor(seed: string) {
    const once = hashed(BLANK_3, seed);
    const twice = hashed(once, seed);
    this.#oldest = fractionOf(BLANK_1, once);
    this.#middle = fractionOf(BLANK_2, twice);
    this.#newest = fractionOf(BLANK_3, hashed(twice, seed));
  }

  /** The next 32 bits, as a signed integer: V8 would allocate half of the unsigned ones. */
  word(): number {
    const sum = MULTIPLIER * this.#oldest + this.#carry / TWO_32;
    this.#carry = sum | 0;
    this.#oldest = this.#middle;
    this.#middle = this.#newest;
    this.#newest = sum - this.#carry;
    return (this.#newest * TWO_32) | 0;
  }
}
