/**
 * The pending events: a heap ordered by time, then by the order of scheduling. Each entry has four children. That gives half as many levels
 * as two children, so fewer moves and cache misses for the same number of comparisons.
 */
import type { Micros } from '../ports.js';
import type { Process } from './process.js';

/** Cancels the events that it created. */
export interface Canceller {
  cancel(event: QueuedEvent): void;
}

/** A scheduled event, and its own handle. `callback` is undefined after it ran or was cancelled. */
export class QueuedEvent {
  /** Drawn by strategies that order by priority. Negative until drawn. */
  priority = -1;
  /** A fault has delayed it once. Faults do not judge it again, or they could delay it as long as they last. */
  delayed = false;
  /** Of a timer: the reading of its owner's monotonic clock before which it must not fire. */
  deadline: Micros | undefined = undefined;
  /** Takes the place of a timer that came too early. */
  successor: { cancel(): void } | undefined = undefined;

  constructor(
    /** Changes only while the event is in no queue. */
    public at: Micros,
    readonly sequence: number,
    readonly owner: Process | undefined,
    readonly what: string,
    /** Index of the trace event that caused it. */
    readonly cause: number,
    public callback: (() => void) | undefined,
    readonly canceller: Canceller,
  ) {}

  cancel(): void {
    this.canceller.cancel(this);
    this.successor?.cancel();
  }
}

const before = (a: QueuedEvent, b: QueuedEvent): boolean => a.at < b.at || (a.at === b.at && a.sequence < b.sequence);

export class EventQueue {
  #heap: QueuedEvent[] = [];
  #cancelled = 0;

  /** Number of events in the heap, including cancelled ones. */
  get length(): number {
    return this.#heap.length;
  }

  push(event: QueuedEvent): void {
    const heap = this.#heap;
    let at = heap.length;
    heap.push(event);
    while (at > 0) {
      const parent = (at - 1) >> 2;
      const other = heap[parent] as QueuedEvent; // parent < at < length
      if (!before(event, other)) break;
      heap[at] = other;
      at = parent;
    }
    heap[at] = event;
  }

  /** Whether any event is like this, in no order. */
  some(matches: (event: QueuedEvent) => boolean): boolean {
    return this.#heap.some(matches);
  }

  peek(): QueuedEvent | undefined {
    return this.#heap[0];
  }

  pop(): QueuedEvent | undefined {
    const heap = this.#heap;
    const first = heap[0];
    const last = heap.pop();
    if (first === undefined || last === undefined) return undefined;
    if (heap.length > 0) this.#sink(last, 0);
    if (first.callback === undefined) this.#cancelled--;
    return first;
  }

  /** Cancels an event in the heap. Cancelled events are removed once they are more than half of the heap. */
  cancel(event: QueuedEvent): void {
    event.callback = undefined;
    this.#cancelled++;
    if (this.#cancelled > 64 && this.#cancelled * 2 > this.#heap.length) this.#sweep();
  }

  #sink(event: QueuedEvent, from: number): void {
    const heap = this.#heap;
    const length = heap.length;
    let at = from;
    for (;;) {
      const first = 4 * at + 1;
      if (first >= length) break;
      const end = Math.min(first + 4, length);
      let child = first;
      let smallest = heap[first] as QueuedEvent; // first < length
      for (let next = first + 1; next < end; next++) {
        const other = heap[next] as QueuedEvent; // next < length
        if (before(other, smallest)) {
          child = next;
          smallest = other;
        }
      }
      if (!before(smallest, event)) break;
      heap[at] = smallest;
      at = child;
    }
    heap[at] = event;
  }

  #sweep(): void {
    const heap = this.#heap.filter((event) => event.callback !== undefined);
    this.#heap = heap;
    this.#cancelled = 0;
    for (let at = (heap.length - 2) >> 2; at >= 0; at--) this.#sink(heap[at] as QueuedEvent, at); // at < length
  }
}
