/**
 * A timing wheel: a ring of short spans of time, each with a list of its events. It takes an event without a search, but only one that is near
 * and belongs at the end of its list. Most timers and messages do.
 */
import type { Micros } from '../../core/ports.js';
import type { QueuedEvent } from './process.js';

const SPAN_MICROS: Micros = 512;
/** A power of two. Together the spans last a little over a second. */
const SPANS = 2_048;
const WORDS = SPANS / 32;

const spanOf = (at: Micros): number => Math.floor(at / SPAN_MICROS);

export class EventWheel {
  /** The last event of each list. A list is a ring, so the `next` of its last event is its first. */
  readonly #lasts = Array<QueuedEvent | undefined>(SPANS).fill(undefined);
  /** A bit for each list that has an event. */
  readonly #used = new Int32Array(WORDS);
  #length = 0;
  /** The list with the earliest event. */
  #firstIndex = 0;

  /** The earliest event. */
  get first(): QueuedEvent | undefined {
    return this.#lasts[this.#firstIndex]?.next;
  }

  /** Returns false if the wheel cannot take the event. No event may be earlier than `now`, which never decreases. */
  add(event: QueuedEvent, now: Micros): boolean {
    const { at } = event;
    const span = spanOf(at);
    if (at < now || span - spanOf(now) >= SPANS) return false;
    const index = span & (SPANS - 1);
    const last = this.#lasts[index];
    if (last === undefined) {
      const { first } = this;
      if (first === undefined || at < first.at) this.#firstIndex = index;
      event.next = event;
      this.#used[index >> 5] = (this.#used[index >> 5] ?? 0) | (1 << (index & 31));
    } else {
      if (at < last.at || (at === last.at && event.sequence < last.sequence)) return false;
      event.next = last.next;
      last.next = event;
    }
    this.#lasts[index] = event;
    this.#length++;
    return true;
  }

  /** Removes `first`. */
  shift(first: QueuedEvent): void {
    const index = this.#firstIndex;
    const last = this.#lasts[index] as QueuedEvent; // `first` is in its list
    this.#length--;
    if (last === first) {
      this.#lasts[index] = undefined;
      this.#used[index >> 5] = (this.#used[index >> 5] ?? 0) & ~(1 << (index & 31));
      if (this.#length > 0) this.#firstIndex = this.#usedAfter(index);
    } else {
      last.next = first.next;
    }
    first.next = undefined;
  }

  /** In no order. */
  events(): QueuedEvent[] {
    const events: QueuedEvent[] = [];
    for (let index = 0; events.length < this.#length; ) {
      index = this.#usedAfter(index);
      const last = this.#lasts[index] as QueuedEvent; // it is used
      for (let event = last.next; event !== undefined; event = event === last ? undefined : event.next) events.push(event);
    }
    return events;
  }

  /** The next list with an event, around the ring. There must be one. */
  #usedAfter(index: number): number {
    let word = index >> 5;
    let bits = (this.#used[word] ?? 0) & (-2 << (index & 31));
    while (bits === 0) {
      word = (word + 1) & (WORDS - 1);
      bits = this.#used[word] ?? 0;
    }
    return word * 32 + 31 - Math.clz32(bits & -bits);
  }
}
