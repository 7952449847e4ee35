/**
 * Like a WeakMap, for values that belong to one run, but each value is a hidden property of its key. V8 frees the values of a long-lived
 * WeakMap only in a full collection, and each would keep its whole run in memory until then.
 */
export class Attached<Key extends object, Value> {
  readonly #property = Symbol('attached');

  get(key: Key): Value | undefined {
    return (key as Readonly<Record<symbol, Value>>)[this.#property];
  }

  /** Throws TypeError for a key that is frozen. */
  set(key: Key, value: Value): void {
    Object.defineProperty(key, this.#property, { value, writable: true });
  }
}
