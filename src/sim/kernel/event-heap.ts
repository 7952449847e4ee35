/**
 * Events in a heap, by time and then by the order of scheduling. Each entry has four children. That gives half as many levels as two
 * children, so fewer moves and cache misses for the same number of comparisons.
 */
import type { Micros } from '../../core/ports.js';
import type { QueuedEvent } from './process.js';

/** Numbers of a heap entry: the time of its event, the sequence number, and the index in `#events`. */
const WIDTH = 3;
const ENTRIES_AT_FIRST = 128;

export class EventHeap {
  /** Moving numbers is cheaper than moving references, which the garbage collector must track. */
  #heap = new Float64Array(WIDTH * ENTRIES_AT_FIRST);
  #length = 0;
  #events: (QueuedEvent | undefined)[] = [];
  /** Unused indexes of `#events`. */
  #free: number[] = [];

  push(event: QueuedEvent): void {
    if (WIDTH * this.#length === this.#heap.length) this.#grow();
    const heap = this.#heap;
    const { at, sequence } = event;
    const slot = this.#free.pop() ?? this.#events.length;
    this.#events[slot] = event;
    let entry = this.#length++;
    while (entry > 0) {
      const parent = (entry - 1) >> 2;
      if (isBefore(heap, WIDTH * parent, at, sequence)) break;
      move(heap, WIDTH * parent, WIDTH * entry);
      entry = parent;
    }
    heap[WIDTH * entry] = at;
    heap[WIDTH * entry + 1] = sequence;
    heap[WIDTH * entry + 2] = slot;
  }

  /** In no order. */
  events(): QueuedEvent[] {
    return this.#events.filter((event) => event !== undefined);
  }

  /** Whether the first event has this time. */
  beginsAt(at: Micros): boolean {
    return this.#length > 0 && this.#heap[0] === at;
  }

  /** Whether there is an event before this one. */
  hasBefore({ at, sequence }: QueuedEvent): boolean {
    return this.#length > 0 && isBefore(this.#heap, 0, at, sequence);
  }

  pop(): QueuedEvent | undefined {
    if (this.#length === 0) return undefined;
    const slot = (this.#heap[2] as number) | 0;
    const first = this.#events[slot] as QueuedEvent; // every entry has its event
    this.#events[slot] = undefined;
    this.#free.push(slot);
    sink(this.#heap, WIDTH * --this.#length);
    return first;
  }

  #grow(): void {
    const larger = new Float64Array(2 * this.#heap.length);
    larger.set(this.#heap);
    this.#heap = larger;
  }
}

// These take offsets of entries, all of which are inside the heap.

function isBefore(heap: Float64Array, offset: number, at: Micros, sequence: number): boolean {
  const own = heap[offset] as number;
  return own < at || (own === at && (heap[offset + 1] as number) < sequence);
}

function move(heap: Float64Array, from: number, to: number): void {
  heap[to] = heap[from] as number;
  heap[to + 1] = heap[from + 1] as number;
  heap[to + 2] = heap[from + 2] as number;
}

/** Replaces the first entry by the one at `last`, where the heap now ends. */
function sink(heap: Float64Array, last: number): void {
  for (let hole = 0; ; ) {
    let least = last;
    let at = heap[last] as number;
    let sequence = heap[last + 1] as number;
    const first = 4 * hole + WIDTH;
    for (let child = first, end = Math.min(first + 4 * WIDTH, last); child < end; child += WIDTH) {
      if (!isBefore(heap, child, at, sequence)) continue;
      least = child;
      at = heap[child] as number;
      sequence = heap[child + 1] as number;
    }
    move(heap, least, hole);
    if (least === last) return;
    hole = least;
  }
}
