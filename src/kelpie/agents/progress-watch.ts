/** Measures on the monotonic clock how long a value has stayed the same. It needs no time from other nodes. */
import type { Micros } from '../../core/ports.js';

/** Limit of watched names. */
const WATCHED_MAX = 100_000;

interface Seen {
  readonly mark: string;
  readonly sinceMicros: Micros;
}

/** Watches the marks of names, in rounds over all of them. A name that is missing for a whole round is forgotten. */
export class ProgressWatch {
  #seen = new Map<string, Seen>();
  #before = new Map<string, Seen>();

  get size(): number {
    return Math.max(this.#seen.size, this.#before.size);
  }

  /** Further names of this round are not watched. */
  get isFull(): boolean {
    return this.#seen.size >= WATCHED_MAX;
  }

  /** How long the name has had this mark; undefined when the mark is new. */
  unchangedMicros(name: string, mark: string, now: Micros): Micros | undefined {
    const before = this.#seen.get(name) ?? this.#before.get(name);
    const same = before?.mark === mark ? before : undefined;
    if (!this.isFull) this.#seen.set(name, same ?? { mark, sinceMicros: now });
    return same === undefined ? undefined : now - same.sinceMicros;
  }

  /** Its next mark counts as new. */
  forget(name: string): void {
    this.#seen.delete(name);
    this.#before.delete(name);
  }

  /** Ends a round. */
  endRound(): void {
    this.#before = this.#seen;
    this.#seen = new Map();
  }
}
