/** The pending events, by time and then by the order of scheduling. A wheel has those that it can take, and a heap has the others. */
import type { Micros } from '../../core/ports.js';
import { EventHeap } from './event-heap.js';
import { EventWheel } from './event-wheel.js';
import type { Process, Canceller, QueuedEvent } from './process.js';

/** V8 allocates a literal in place. It does not always inline the constructor of a class this large. */
export const queuedEvent = (
  at: Micros,
  sequence: number,
  owner: Process | undefined,
  what: string,
  cause: number,
  callback: () => void,
  canceller: Canceller,
): QueuedEvent => ({
  at,
  sequence,
  owner,
  what,
  cause,
  callback,
  canceller,
  priority: -1,
  delayed: false,
  isUnreferenced: false,
  streak: 0,
  deadline: undefined,
  askedMicros: 0,
  phase: 'poll',
  turn: 0,
  successor: undefined,
  next: undefined,
  lane: undefined,
  cancel: cancelEvent,
});

function cancelEvent(this: QueuedEvent): void {
  this.canceller.cancel(this);
  this.successor?.cancel();
}

export class EventQueue {
  #wheel = new EventWheel();
  #heap = new EventHeap();
  /** The latest time of an event that has left the queue. */
  #now: Micros = 0;
  #length = 0;
  #cancelled = 0;

  /** Number of events, including cancelled ones. */
  get length(): number {
    return this.#length;
  }

  push(event: QueuedEvent): void {
    this.#length++;
    if (!this.#wheel.add(event, this.#now)) this.#heap.push(event);
  }

  /** In no order, including cancelled ones. */
  events(): QueuedEvent[] {
    return [...this.#wheel.events(), ...this.#heap.events()];
  }

  /** Whether any event is like this, in no order. */
  some(matches: (event: QueuedEvent) => boolean): boolean {
    return this.#wheel.events().some(matches) || this.#heap.events().some(matches);
  }

  /** Whether an event has this time. None may be earlier. */
  beginsAt(at: Micros): boolean {
    return this.#wheel.first?.at === at || this.#heap.beginsAt(at);
  }

  pop(): QueuedEvent | undefined {
    let first = this.#wheel.first;
    if (first === undefined || this.#heap.hasBefore(first)) first = this.#heap.pop();
    else this.#wheel.shift(first);
    if (first === undefined) return undefined;
    this.#length--;
    if (first.at > this.#now) this.#now = first.at;
    if (first.callback === undefined) this.#cancelled--;
    return first;
  }

  /** Cancels an event in the queue. Cancelled events are removed once they are more than half of it. */
  cancel(event: QueuedEvent): void {
    event.callback = undefined;
    this.#cancelled++;
    if (this.#cancelled > 64 && this.#cancelled * 2 > this.#length) this.#sweep();
  }

  #sweep(): void {
    const events = this.events();
    this.#wheel = new EventWheel();
    this.#heap = new EventHeap();
    this.#length = 0;
    this.#cancelled = 0;
    for (const event of events) {
      event.next = undefined;
      if (event.callback !== undefined) this.push(event);
    }
  }
}
