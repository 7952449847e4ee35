/** A reusable list of integers below 2^32 with a fixed capacity, which allocates no memory after its creation. */
export class NumberList {
  readonly #numbers: Uint32Array;
  #length = 0;

  constructor(lengthMax: number) {
    this.#numbers = new Uint32Array(lengthMax);
  }

  get length(): number {
    return this.#length;
  }

  /** Throws RangeError when the list is full. */
  push(number: number): void {
    if (this.#length === this.#numbers.length) throw new RangeError(`the list is full: its capacity is ${this.#numbers.length} numbers`);
    this.#numbers[this.#length++] = number;
  }

  /** 0 when the index is out of range. */
  at(index: number): number {
    return index < this.#length ? (this.#numbers[index] ?? 0) : 0;
  }

  /** The numbers without a copy. They are valid until the next `clear`. */
  view(): Uint32Array {
    return this.#numbers.subarray(0, this.#length);
  }

  clear(): void {
    this.#length = 0;
  }
}
