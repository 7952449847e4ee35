/** Limits on the calls that a node accepts: in total, for one actor, and no new work after it has begun to stop. */
import type { ActorKey } from '../values/ids.js';

/** A limited number of places for each key. */
class Places<Key> {
  readonly #max: number;
  readonly #taken = new Map<Key, number>();

  constructor(max: number) {
    this.#max = max;
  }

  get size(): number {
    return this.#taken.size;
  }

  /** Takes a place. Returns how many are taken now, or undefined when there was none left. */
  enter(key: Key): number | undefined {
    const taken = (this.#taken.get(key) ?? 0) + 1;
    if (taken > this.#max) return undefined;
    this.#taken.set(key, taken);
    return taken;
  }

  leave(key: Key): void {
    const taken = (this.#taken.get(key) ?? 0) - 1;
    if (taken > 0) this.#taken.set(key, taken);
    else this.#taken.delete(key);
  }
}

/**
 * Limits the calls that the node has accepted and not answered, separately for each depth: 0 for calls from outside, 1 for calls that an
 * actor makes while it serves one of those, and so on. Calls wait only for deeper ones. With a common limit, waiting calls could keep out
 * the calls that they wait for.
 */
export class Intake {
  /** By depth. */
  readonly #places: Places<number>;
  #open = 0;
  #closed = false;
  readonly #waiters: (() => void)[] = [];

  constructor(max: number) {
    this.#places = new Places(max);
  }

  get open(): number {
    return this.#open;
  }

  get closed(): boolean {
    return this.#closed;
  }

  /**
   * Accepts a call, unless the node is stopping (`closed`) or this depth is at its limit (`full`). Each `in` needs one `leave` of the same
   * depth. `continuesWork`: the node needs the call to finish what it has accepted, so it may enter after `close`.
   */
  enter(depth: number, continuesWork = false): 'in' | 'closed' | 'full' {
    if (this.#closed && !continuesWork) return 'closed';
    if (this.#places.enter(depth) === undefined) return 'full';
    this.#open += 1;
    return 'in';
  }

  leave(depth: number): void {
    this.#places.leave(depth);
    this.#open -= 1;
    if (this.#open > 0 || !this.#closed) return;
    for (const resolve of this.#waiters.splice(0)) resolve();
  }

  /** Accepts no new work. Resolves when the last accepted one has left. */
  close(): Promise<void> {
    this.#closed = true;
    if (this.#open === 0) return Promise.resolve();
    return new Promise((resolve) => this.#waiters.push(resolve));
  }
}

/** Limits the calls that wait for one actor. */
export class Admission extends Places<ActorKey> {}
