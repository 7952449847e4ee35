/** A read of a range or of a key selector: it merges what the store answers with own writes, and knows which keys its result depends on. */
import type { Bytes, RangeResult } from '../core/ports.js';
import { conflictOf, type ReadBound } from './range-conflict.js';
import type { ReadCache } from './read-cache.js';
import { earlier, fromBinary, KEYS_END, keyAfter } from './binary.js';
import { Merge } from './merge.js';
import { type Scan, type ScanLimits, type Selector, selectorStart, type Stretch } from './scan.js';
import type { Overlay } from './write-buffer.js';

/** The arguments of a range read, in internal form. */
export interface RangeQuery {
  readonly begin: Selector;
  readonly end: Selector;
  readonly limits: ScanLimits;
  readonly reverse: boolean;
}

/** The attempt to which a read belongs. */
export interface RangeReader {
  readonly cache: ReadCache;
  /** Asks the store. */
  ask(stretch: Stretch, reverse: boolean): Promise<Scan>;
  /** Counts the part of the range as read that came from the store. */
  readRange(overlay: Overlay | undefined, begin: string, end: string): void;
}

const readBound = (selector: Selector, found: string): ReadBound => ({ anchor: selectorStart(selector), offset: selector.offset, found });

export class RangeRead {
  readonly #reader: RangeReader;
  readonly #overlay: Overlay | undefined;
  readonly #snapshot: boolean;

  /** `overlay`: own writes at the beginning of the read; undefined if there are none. */
  constructor(reader: RangeReader, overlay: Overlay | undefined, snapshot: boolean) {
    this.#reader = reader;
    this.#overlay = overlay;
    this.#snapshot = snapshot;
  }

  async key(selector: Selector): Promise<Bytes> {
    const key = await this.#resolve(selector);
    if (!this.#snapshot) this.#readSpan(selector, key);
    return fromBinary(key);
  }

  async items({ begin, end, limits, reverse }: RangeQuery): Promise<RangeResult> {
    const [low, high] = await Promise.all([this.#bound(begin), this.#bound(end)]);
    const { items, more } = await this.#scan(low, high, limits, reverse);
    if (!this.#snapshot) {
      const bounds = { begin: readBound(begin, low), end: readBound(end, high) };
      this.#readRange(...conflictOf({ ...bounds, reverse, more, first: items[0]?.key, last: items.at(-1)?.key }));
    }
    return { items: items.map(({ key, value }) => ({ key: fromBinary(key), value: new Uint8Array(value) })), more };
  }

  /** The key at which a range begins or ends. */
  async #bound(selector: Selector): Promise<string> {
    // `firstGreaterOrEqual` of a key limits a range in the same way as the key itself, whether the key exists or not.
    return selector.offset === 1 ? earlier(selectorStart(selector), KEYS_END) : this.#resolve(selector);
  }

  /** The key that the selector selects, including own writes. */
  async #resolve(selector: Selector): Promise<string> {
    const start = selectorStart(selector);
    const { offset } = selector;
    const wanted = offset > 0 ? offset : 1 - offset;
    const [begin, end] = offset > 0 ? [start, KEYS_END] : ['', earlier(start, KEYS_END)];
    const { items } = await this.#scan(begin, end, { items: wanted, bytes: 0 }, offset <= 0);
    return (items.length === wanted ? items.at(-1)?.key : undefined) ?? (offset > 0 ? KEYS_END : '');
  }

  async #scan(begin: string, end: string, limits: ScanLimits, reverse: boolean): Promise<Merge> {
    const { cache } = this.#reader;
    const merge = new Merge(this.#overlay, cache, begin, end, limits, reverse);
    for (let stretch = merge.next(); stretch !== undefined; stretch = merge.next()) {
      const scan = await this.#reader.ask(stretch, reverse);
      const last = scan.more ? scan.items.at(-1)?.key : undefined;
      if (reverse) cache.addRange(last ?? stretch.begin, stretch.end, [...scan.items].reverse());
      else cache.addRange(stretch.begin, last === undefined ? stretch.end : keyAfter(last), scan.items);
      merge.take(stretch, scan);
    }
    return merge;
  }

  /** Counts the keys as read that decided which key a selector selects. */
  #readSpan(selector: Selector, found: string): void {
    const start = selectorStart(selector);
    if (selector.offset > 0) this.#readRange(start, keyAfter(found));
    else this.#readRange(found, start);
  }

  #readRange(begin: string, end: string): void {
    this.#reader.readRange(this.#overlay, begin, end);
  }
}
