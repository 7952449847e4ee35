/**
 * What a transaction has read of the store. FoundationDB's client keeps it too, so a second read needs no request, and succeeds even when the
 * read version has become too old. Keys are strings with one character for each byte, which sort like the bytes.
 */
import type { Bytes } from '../core/ports.js';

export interface ReadItem {
  readonly key: string;
  readonly value: Bytes;
}

/** A range without unknown keys. */
export interface KnownRange {
  readonly begin: string;
  readonly end: string;
  /** In order. */
  readonly items: readonly ReadItem[];
}

/** Callers must not change the bytes that they add or get. */
export class ReadCache {
  /** Keys that were read alone. Undefined means absent. */
  readonly #keys = new Map<string, Bytes | undefined>();
  /** Disjoint, in order. */
  readonly #ranges: KnownRange[] = [];

  /** Whether it is known if the key exists, and with which value. */
  knows(key: string): boolean {
    return this.#keys.has(key) || (this.#ranges.length > 0 && (this.from(key)?.begin ?? `${key}\0`) <= key);
  }

  /** The value of a known key. Undefined means absent. */
  get(key: string): Bytes | undefined {
    const value = this.#keys.get(key);
    if (value !== undefined || this.#ranges.length === 0) return value;
    const items = this.from(key)?.items ?? [];
    const item = items[firstItem(items, key)];
    return item?.key === key ? item.value : undefined;
  }

  addKey(key: string, value: Bytes | undefined): void {
    this.#keys.set(key, value);
  }

  /** Adds a range that was read completely. `items` are in order. */
  addRange(begin: string, end: string, items: readonly ReadItem[]): void {
    let index = this.#firstEndingAfter(begin);
    for (let at = begin; at < end; index++) {
      const next = this.#ranges[index];
      const gapEnd = next === undefined || next.begin > end ? end : next.begin;
      if (at < gapEnd) {
        const whole = at === begin && gapEnd === end;
        const within = whole ? items : items.slice(firstItem(items, at), firstItem(items, gapEnd));
        this.#ranges.splice(index++, 0, { begin: at, end: gapEnd, items: within });
      }
      at = next === undefined ? end : next.end;
    }
  }

  /** The known range that contains the key, or else the first one after it. */
  from(key: string): KnownRange | undefined {
    return this.#ranges[this.#firstEndingAfter(key)];
  }

  /** The last known range that begins before the key. */
  before(key: string): KnownRange | undefined {
    const index = this.#firstEndingAfter(key);
    const range = this.#ranges[index];
    return range !== undefined && range.begin < key ? range : this.#ranges[index - 1];
  }

  #firstEndingAfter(key: string): number {
    return firstIndex(this.#ranges, ({ end }) => end > key);
  }
}

/** Index of the first item whose key is not below this one. */
export const firstItem = (items: readonly Pick<ReadItem, 'key'>[], key: string): number => firstIndex(items, (item) => item.key >= key);

/** Index of the first element for which `holds` is true. It must be true for all elements after it. */
function firstIndex<T>(sorted: readonly T[], holds: (element: T) => boolean): number {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (holds(sorted[middle] as T))
      high = middle; // between the bounds
    else low = middle + 1;
  }
  return low;
}
