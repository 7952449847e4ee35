/** A queue for the messages of a link. `shift` of an array copies all its items once it is large, which a burst of messages would pay for each. */
export class Fifo<Item> {
  #newer: Item[] = [];
  /** The oldest is last. */
  #older: Item[] = [];

  get first(): Item | undefined {
    return this.#older.length > 0 ? this.#older.at(-1) : this.#newer[0];
  }

  push(item: Item): void {
    this.#newer.push(item);
  }

  shift(): Item | undefined {
    if (this.#older.length > 0) return this.#older.pop();
    if (this.#newer.length <= 1) return this.#newer.pop();
    const empty = this.#older;
    this.#older = this.#newer.reverse();
    this.#newer = empty;
    return this.#older.pop();
  }
}
