/**
 * Merges a range read of the store with what the transaction has read before and with its own writes. The merge says which part of the store
 * it needs next, takes the store's answer, and stops at its limits or at the end of the range. It never waits itself.
 */
import { databaseErrorCode } from '../core/ports.js';
import { firstItem, type KnownRange, type ReadCache, type ReadItem } from './read-cache.js';
import { ANSWER_BYTES_MAX, CLIENT_ITEM_BYTES } from './sizes.js';
import { earlier, keyAfter, later } from './binary.js';
import { databaseError } from './codes.js';
import { isFull, type Scan, type ScanLimits, type Stretch } from './scan.js';
import { type Overlay, resolvePending } from './write-buffer.js';

export class Merge {
  readonly items: ReadItem[] = [];
  /** A limit was reached, so the range may hold more. */
  more = false;
  #begin: string;
  #end: string;
  #bytes = 0;
  readonly #overlay: Overlay | undefined;
  readonly #cache: ReadCache | undefined;
  readonly #limits: ScanLimits;
  readonly #reverse: boolean;

  constructor(
    overlay: Overlay | undefined,
    cache: ReadCache | undefined,
    begin: string,
    end: string,
    limits: ScanLimits,
    reverse: boolean,
  ) {
    this.#overlay = overlay;
    this.#cache = cache;
    this.#begin = begin;
    this.#end = end;
    this.#limits = limits;
    this.#reverse = reverse;
  }

  /** The next part to read from the store; undefined when the read is complete. */
  next(): Stretch | undefined {
    while (!this.more && this.#begin < this.#end) {
      // Ranges that the transaction itself cleared need not be read.
      const cleared = this.#overlay === undefined ? undefined : this.#clearedAhead(this.#overlay);
      if (cleared !== undefined) {
        this.#emit(cleared[0], cleared[1], []);
        continue;
      }
      const stretch = this.#stretch();
      const known = this.#reverse ? this.#cache?.before(stretch.end) : this.#cache?.from(stretch.begin);
      if (known === undefined || known.begin >= stretch.end || known.end <= stretch.begin) return this.#ask(stretch);
      const ahead = this.#reverse ? known.end >= stretch.end : known.begin <= stretch.begin;
      if (!ahead) return this.#ask(this.#reverse ? { ...stretch, begin: known.end } : { ...stretch, end: known.begin });
      const part = { ...stretch, begin: later(known.begin, stretch.begin), end: earlier(known.end, stretch.end) };
      this.take(part, scanKnown(known, part, this.#reverse));
    }
    return undefined;
  }

  /** Takes the store's answer for the part that `next` returned. */
  take({ begin, end }: Stretch, scan: Scan): void {
    const last = scan.items.at(-1)?.key;
    const partial = scan.more && last !== undefined;
    if (this.#reverse) this.#emit(partial ? last : begin, end, scan.items);
    else this.#emit(begin, partial ? keyAfter(last) : end, scan.items);
  }

  /** A read with a limit in bytes returns what it has before it asks the store again, as in FoundationDB's client. */
  #ask(stretch: Stretch): Stretch | undefined {
    if (this.#limits.bytes === 0 || this.items.length === 0) return stretch;
    this.more = true;
    return undefined;
  }

  #stretch(): Stretch {
    const { items, bytes } = this.#limits;
    // Each own write hides at most one stored item, so this many items are enough unless ranges were cleared.
    const hidden = this.#overlay === undefined ? 0 : this.#overlay.seek(this.#end) - this.#overlay.seek(this.#begin);
    return {
      begin: this.#begin,
      end: this.#end,
      limits: {
        items: items === 0 ? 0 : items - this.items.length + hidden,
        bytes: bytes === 0 ? ANSWER_BYTES_MAX : Math.min(ANSWER_BYTES_MAX, bytes),
      },
    };
  }

  /** The cleared range at the current position of the read, if there is one. */
  #clearedAhead(overlay: Overlay): readonly [begin: string, end: string] | undefined {
    if (this.#reverse) {
      const range = overlay.cleared.lastWithin(this.#begin, this.#end);
      return range !== undefined && range[1] >= this.#end ? [later(range[0], this.#begin), this.#end] : undefined;
    }
    const range = overlay.cleared.firstWithin(this.#begin, this.#end);
    return range !== undefined && range[0] <= this.#begin ? [this.#begin, earlier(range[1], this.#end)] : undefined;
  }

  /** Adds the items of `[begin, end)`, which starts at the current position, and moves the position behind it. */
  #emit(begin: string, end: string, stored: readonly ReadItem[]): void {
    const overlay = this.#overlay;
    if (overlay === undefined) {
      for (const item of stored) {
        if (this.more) break;
        this.#push(item);
      }
    } else if (this.#reverse) this.#emitBackward(overlay, begin, end, stored);
    else this.#emitForward(overlay, begin, end, stored);
    if (this.#reverse) this.#end = begin;
    else this.#begin = end;
  }

  #emitForward(overlay: Overlay, begin: string, end: string, stored: readonly ReadItem[]): void {
    let passed = begin;
    let next = 0;
    for (let i = overlay.seek(begin); !this.more; ) {
      const own = overlay.writes[i];
      const item = stored[next];
      const ownAhead = own !== undefined && own.key < end ? own.key : undefined;
      const key = ownAhead !== undefined && (item === undefined || ownAhead <= item.key) ? ownAhead : item?.key;
      if (key === undefined) break;
      this.#refuseUnreadable(overlay, passed, keyAfter(key));
      this.#pushMerged(overlay, key, key === ownAhead ? i : -1, item?.key === key ? item : undefined);
      if (key === ownAhead) i++;
      if (item?.key === key) next++;
      passed = keyAfter(key);
    }
    if (!this.more) this.#refuseUnreadable(overlay, passed, end);
  }

  #emitBackward(overlay: Overlay, begin: string, end: string, stored: readonly ReadItem[]): void {
    let passed = end;
    let next = 0;
    for (let i = overlay.seek(end) - 1; !this.more; ) {
      const own = overlay.writes[i];
      const item = stored[next];
      const ownAhead = own !== undefined && own.key >= begin ? own.key : undefined;
      const key = ownAhead !== undefined && (item === undefined || ownAhead >= item.key) ? ownAhead : item?.key;
      if (key === undefined) break;
      this.#refuseUnreadable(overlay, key, passed);
      this.#pushMerged(overlay, key, key === ownAhead ? i : -1, item?.key === key ? item : undefined);
      if (key === ownAhead) i--;
      if (item?.key === key) next++;
      passed = key;
    }
    if (!this.more) this.#refuseUnreadable(overlay, begin, passed);
  }

  /** Adds the stored item after own write number `at` (-1 for none) was applied to it. */
  #pushMerged(overlay: Overlay, key: string, at: number, item: ReadItem | undefined): void {
    const own = overlay.writes[at];
    if (own === undefined) {
      if (item !== undefined && !overlay.cleared.has(key)) this.#push(item);
      return;
    }
    const value = own.kind === 'known' ? own.value : resolvePending(own, item?.value);
    if (value !== undefined) this.#push({ key, value });
  }

  #push(item: ReadItem): void {
    this.items.push(item);
    this.#bytes += CLIENT_ITEM_BYTES + item.key.length + item.value.length;
    this.more = isFull(this.#limits, this.items.length, this.#bytes);
  }

  #refuseUnreadable(overlay: Overlay, begin: string, end: string): void {
    if (overlay.unreadable.size > 0 && overlay.unreadable.firstWithin(begin, end) !== undefined) {
      throw databaseError(databaseErrorCode.accessedUnreadable);
    }
  }
}

/** Reads a part of a known range. */
function scanKnown(known: KnownRange, { begin, end, limits }: Stretch, reverse: boolean): Scan {
  const [from, to] = [firstItem(known.items, begin), firstItem(known.items, end)];
  const more = limits.items > 0 && to - from > limits.items;
  if (!reverse) return { items: known.items.slice(from, more ? from + limits.items : to), more };
  return { items: known.items.slice(more ? to - limits.items : from, to).reverse(), more };
}
