/** Bounds the memory that waiting requests take. A count alone does not: a legal argument of 1 MB can take 20 MB of the heap. */

/** Requests up to this size are always admitted, so that large ones cannot keep them out. The limits on the number of requests bound them. */
const SMALL_BYTES = 4_096;
/** Upper estimates for V8 without pointer compression. */
const BYTES = { slot: 8, number: 16, string: 24, character: 2, container: 64, field: 48 } as const;

/** About the memory that a parsed JSON value takes. It has no recursion, since a body may be nested deeper than the stack allows. */
export function heapBytesOf(value: unknown): number {
  let bytes = 0;
  const containers: object[] = [];
  const add = (item: unknown): void => {
    bytes += BYTES.slot;
    if (typeof item === 'string') bytes += BYTES.string + BYTES.character * item.length;
    else if (typeof item === 'number' && (item | 0) !== item) bytes += BYTES.number;
    else if (typeof item === 'object' && item !== null) containers.push(item);
  };
  add(value);
  for (let next = containers.pop(); next !== undefined; next = containers.pop()) {
    bytes += BYTES.container;
    if (Array.isArray(next)) {
      for (const item of next) add(item);
      continue;
    }
    for (const [name, item] of Object.entries(next)) {
      bytes += BYTES.field + BYTES.character * name.length;
      add(item);
    }
  }
  return bytes;
}

/** A limited number of bytes for each key. A key without any always gets its request in, so no legal request is too large forever. */
export class WaitingBytes<Key> {
  readonly #max: number;
  readonly #taken = new Map<Key, number>();

  constructor(max: number) {
    this.#max = max;
  }

  /** Keys that have bytes. */
  get size(): number {
    return this.#taken.size;
  }

  /** Returns whether there was room. Then the caller must `leave` with the same arguments. */
  enter(key: Key, bytes: number): boolean {
    if (bytes <= SMALL_BYTES) return true;
    const taken = this.#taken.get(key) ?? 0;
    if (taken > 0 && taken + bytes > this.#max) return false;
    this.#taken.set(key, taken + bytes);
    return true;
  }

  leave(key: Key, bytes: number): void {
    if (bytes <= SMALL_BYTES) return;
    const taken = (this.#taken.get(key) ?? 0) - bytes;
    if (taken > 0) this.#taken.set(key, taken);
    else this.#taken.delete(key);
  }
}
