/**
 * The states that were searched, each with the number of decisions that were left to vary. This is a hash table in shared memory: the
 * search writes it between two batches, and its workers read it to end a run in a state that was searched.
 */
import type { Digest } from '../../../src/sim/kernel/explorer.js';
import { mix } from '../../../src/core/trace.js';

/** Two numbers for the digest of the state, and the decisions left plus one. */
const FIELDS = 3;
/** With more entries, look-ups would have to probe many slots. */
const FULL = { numerator: 3, denominator: 4 } as const;

export class StateTable {
  readonly buffer: SharedArrayBuffer;
  readonly #slots: Int32Array;
  readonly #mask: number;
  #size = 0;

  /** @param slots their number, a power of two; or the buffer of another table, to read it. */
  constructor(slots: number | SharedArrayBuffer) {
    this.buffer = typeof slots === 'number' ? new SharedArrayBuffer(slots * FIELDS * Int32Array.BYTES_PER_ELEMENT) : slots;
    this.#slots = new Int32Array(this.buffer);
    const size = this.#slots.length / FIELDS;
    if (!Number.isInteger(Math.log2(size)))
      throw new RangeError(`the number of slots of a state table must be a power of two, not ${size}`);
    this.#mask = size - 1;
  }

  /** Number of states that this object added. */
  get size(): number {
    return this.#size;
  }

  get isFull(): boolean {
    return this.#size * FULL.denominator >= (this.#mask + 1) * FULL.numerator;
  }

  /** Whether the state was searched with at least this many decisions left. */
  has(state: Digest, decisionsLeft: number): boolean {
    return (this.#slots[this.#slotOf(state) + 2] ?? 0) > decisionsLeft;
  }

  /** Adds a state, or raises its number of decisions left. A full table ignores new states, which may then be searched again. */
  put(state: Digest, decisionsLeft: number): void {
    const slot = this.#slotOf(state);
    if (this.#slots[slot + 2] === 0) {
      if (this.isFull) return;
      this.#size++;
      this.#slots[slot] = state.a;
      this.#slots[slot + 1] = state.b;
    }
    this.#slots[slot + 2] = Math.max(this.#slots[slot + 2] ?? 0, decisionsLeft + 1);
  }

  /** The slot of the state, or the free slot for it, by linear probing. There always is a free slot. */
  #slotOf({ a, b }: Digest): number {
    const slots = this.#slots;
    for (let at = mix(a, b) & this.#mask; ; at = (at + 1) & this.#mask) {
      const slot = at * FIELDS;
      if (slots[slot + 2] === 0 || (slots[slot] === a && slots[slot + 1] === b)) return slot;
    }
  }
}
