/** What the test holds, such as connections or locks, until a call takes it. */
import type { Handles } from './calls.js';

export class HeldItems<T> implements Handles<T> {
  readonly kind = 'handle';
  readonly items: T[] = [];
  readonly release: ((item: T) => unknown) | undefined;
  readonly #onAdd: () => void;

  constructor(release: ((item: T) => unknown) | undefined, onAdd: () => void) {
    this.release = release;
    this.#onAdd = onAdd;
  }

  /** A property, so that it can be passed to `then`. */
  readonly add = (item: T): T => {
    this.items.push(item);
    this.#onAdd();
    return item;
  };

  /** Call it only if there are items. */
  take(nth: number): T {
    return this.items.splice(nth % this.items.length, 1)[0] as T; // the position is below the length
  }
}
