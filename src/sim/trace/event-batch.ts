/**
 * Events that wait for many readers, each of which wants some types. An event is stored once, and a bit marks its place for its type. That is
 * much cheaper than a list for each reader.
 */
import type { TraceEvent } from '../../core/trace.js';

const WORD_BITS = 32;

export class EventBatch {
  readonly #size: number;
  readonly #places = new Map<string, number[]>();
  readonly #wanted: number[];
  #events: TraceEvent[] = [];

  /** @param size Number of events at which the batch is full. */
  constructor(size: number) {
    this.#size = size;
    this.#wanted = Array.from({ length: Math.ceil(size / WORD_BITS) }, () => 0);
  }

  get isEmpty(): boolean {
    return this.#events.length === 0;
  }

  /** Returns true when the batch is full. It must be cleared before the next event. */
  add(event: TraceEvent): boolean {
    const at = this.#events.push(event) - 1;
    const { type } = event.body;
    let places = this.#places.get(type);
    if (places === undefined) {
      places = this.#wanted.fill(0).slice();
      this.#places.set(type, places);
    }
    const word = Math.floor(at / WORD_BITS);
    places[word] = (places[word] ?? 0) | (1 << (at % WORD_BITS));
    return at + 1 >= this.#size;
  }

  /** The events of these types in their order; all if there is no list. Valid until the batch changes. */
  of(types: readonly string[] | undefined): readonly TraceEvent[] {
    if (types === undefined) return this.#events;
    const wanted = this.#wanted;
    const words = Math.ceil(this.#events.length / WORD_BITS);
    for (let word = 0; word < words; word++) wanted[word] = 0;
    for (const type of types) {
      const places = this.#places.get(type);
      if (places !== undefined) for (let word = 0; word < words; word++) wanted[word] = (wanted[word] ?? 0) | (places[word] ?? 0);
    }
    const events: TraceEvent[] = [];
    for (let word = 0; word < words; word++) {
      for (let left = wanted[word] ?? 0; left !== 0; left &= left - 1) {
        events[events.length] = this.#events[(word + 1) * WORD_BITS - 1 - Math.clz32(left & -left)] as TraceEvent; // only places of events are marked
      }
    }
    return events;
  }

  clear(): void {
    this.#events = [];
    this.#places.clear();
  }
}
