/** The reads of a transaction: merges stored items with the transaction's own writes and records what each read depends on. */
import { type Bytes, type KeySelector, type KeyValue, keySelector, type RangeOptions, type RangeResult } from '../../core/ports.js';
import { conflictOf, type ReadBound } from '../../database-client/range-conflict.js';
import { firstItem, type ReadCache, type ReadItem } from '../../database-client/read-cache.js';
import { ANSWER_BYTES_MAX, CLIENT_ITEM_BYTES, ITEM_BYTES, rangeBytesMax } from '../../database-client/sizes.js';
import { compareKeys, copyOf, earlier, END_KEY, FIRST_KEY, type KeyRange, keyAfter, keyOf, later, nameOf } from './key-order.js';
import { checkReadKey, ownSelector } from './legal.js';
import type { Scan } from './long-reads.js';
import type { Records } from './records.js';
import type { Snapshot } from './snapshots.js';
import { resolve, type WriteBuffer } from './write-buffer.js';

/** The transaction, for the reads of one attempt. */
export interface ReadScope {
  readonly records: Records;
  readonly buffer: WriteBuffer;
  /** What the transaction has read of the store. */
  readonly cache: ReadCache;
  /** The snapshot to read, taken at the first read. Throws 1007 when it is too old. */
  snapshot(): Snapshot;
  /** Makes a later change of these keys by another transaction a conflict. Does nothing for snapshot reads. */
  dependOn(range: KeyRange): void;
  /** Lets other work of the process run. Throws when the attempt has ended meanwhile. */
  pause(): Promise<void>;
}

/** Items after which a scan lets other work run. */
export const ITEMS_A_TURN = 4_096;

/** Synchronous, so that later writes of the same transaction are not visible. */
export function readKey(scope: ReadScope, givenKey: Bytes): Bytes | undefined {
  checkReadKey(givenKey);
  const key = copyOf(givenKey);
  const range = { begin: key, end: keyAfter(key) };
  scope.buffer.refuseUnreadable(range);
  const own = scope.buffer.state(key);
  if (own !== undefined && own.kind !== 'pending') return copyOrAbsent(resolve(own, undefined));
  const name = nameOf(key);
  if (!scope.cache.knows(name)) scope.cache.addKey(name, scope.records.get(key, scope.snapshot().lmdb));
  const stored = scope.cache.get(name);
  scope.dependOn(range);
  return copyOrAbsent(own === undefined ? stored : resolve(own, stored));
}

/** Resolves a selector to a key, limited to the ordinary key space. */
export function* readSelector(scope: ReadScope, given: KeySelector): Scan<Bytes> {
  const { key, passed } = yield* findKey(scope, ownSelector(given));
  scope.dependOn(passed);
  return copyOf(key);
}

export function* readRange(
  scope: ReadScope,
  begin: Bytes | KeySelector,
  end: Bytes | KeySelector,
  options: RangeOptions = {},
): Scan<RangeResult> {
  const { limit = 0, reverse = false } = options;
  const bytesMax = rangeBytesMax(options);
  const from = selectorOf(begin);
  const to = selectorOf(end);
  if (from.offset >= to.offset && compareKeys(anchorOf(from), anchorOf(to)) >= 0) return { items: [], more: false };

  const range = { begin: yield* boundOf(scope, from), end: yield* boundOf(scope, to) };
  const isEmpty = compareKeys(range.begin, range.end) >= 0;
  const { items, more } = isEmpty ? { items: [], more: false } : yield* itemsIn(scope, range, { limit, bytesMax, reverse });

  const [first, last] = [items[0], items.at(-1)].map((item) => item && nameOf(item.key));
  const [low, high] = conflictOf({ begin: readBound(from, range.begin), end: readBound(to, range.end), reverse, more, first, last });
  if (low < high) scope.dependOn({ begin: keyOf(low), end: keyOf(high) });
  return { items, more };
}

/** 0 is no limit. */
interface Batch {
  readonly limit: number;
  readonly bytesMax: number;
  readonly reverse: boolean;
}

function* itemsIn(scope: ReadScope, range: KeyRange, { limit, bytesMax, reverse }: Batch): Scan<RangeResult> {
  const items: KeyValue[] = [];
  const isFull = bytesMax === 0 ? undefined : byteLimit(scope, bytesMax);
  for (const item of merged(scope, range, reverse)) {
    items.push(item);
    if (items.length === limit || isFull?.(item) === true) {
      scope.buffer.refuseUnreadable(reverse ? { begin: item.key, end: range.end } : { begin: range.begin, end: keyAfter(item.key) });
      return { items, more: true };
    }
    if (items.length % ITEMS_A_TURN === 0) yield;
  }
  scope.buffer.refuseUnreadable(range);
  return { items, more: false };
}

/** Returns a function that takes each item, and says when either the client or the one response of a storage server has enough. */
function byteLimit(scope: ReadScope, bytesMax: number): (item: KeyValue) => boolean {
  let ofClient = 0;
  let ofServer = 0;
  return ({ key, value }) => {
    ofClient += CLIENT_ITEM_BYTES + key.length + value.length;
    if (scope.buffer.state(key) === undefined) ofServer += ITEM_BYTES + key.length + value.length;
    return ofClient >= bytesMax || ofServer >= Math.min(bytesMax, ANSWER_BYTES_MAX);
  };
}

const selectorOf = (bound: Bytes | KeySelector): KeySelector =>
  ownSelector(bound instanceof Uint8Array ? keySelector.firstGreaterOrEqual(bound) : bound);

const readBound = (selector: KeySelector, found: Bytes): ReadBound => ({
  anchor: nameOf(anchorOf(selector)),
  offset: selector.offset,
  found: nameOf(found),
});

function* boundOf(scope: ReadScope, selector: KeySelector): Scan<Bytes> {
  return selector.offset === 1 ? anchorOf(selector) : (yield* findKey(scope, selector)).key;
}

/** The first possible key after the selector's own. */
const anchorOf = ({ key, orEqual }: KeySelector): Bytes => (orEqual ? earlier(keyAfter(key), END_KEY) : key);

function* findKey(scope: ReadScope, selector: KeySelector): Scan<{ readonly key: Bytes; readonly passed: KeyRange }> {
  const anchor = anchorOf(selector);
  const forward = selector.offset > 0;
  const upTo = (key: Bytes | undefined): KeyRange =>
    forward ? { begin: anchor, end: key === undefined ? END_KEY : keyAfter(key) } : { begin: key ?? FIRST_KEY, end: anchor };
  let left = forward ? selector.offset : 1 - selector.offset;
  let found: Bytes | undefined;
  let visited = 0;
  for (const { key } of merged(scope, upTo(undefined), !forward)) {
    left--;
    if (left === 0) {
      found = key;
      break;
    }
    visited++;
    if (visited % ITEMS_A_TURN === 0) yield;
  }
  scope.buffer.refuseUnreadable(upTo(found));
  return { key: found ?? (forward ? END_KEY : FIRST_KEY), passed: upTo(found) };
}

/** Stored items and own writes, merged in order. */
function* merged(scope: ReadScope, range: KeyRange, reverse: boolean): Generator<KeyValue, void, undefined> {
  const stored = new StoredItems(scope, range, reverse);
  try {
    let rest = range;
    let item = stored.next();
    for (;;) {
      const own = scope.buffer.ownKey(rest, reverse);
      const order = item === undefined ? 1 : own === undefined ? -1 : compareKeys(item.key, own.key) * (reverse ? -1 : 1);
      let at: Bytes;
      if (item !== undefined && order < 0) {
        at = item.key;
        yield item;
      } else if (own !== undefined) {
        at = own.key;
        const value = resolve(own.state, order === 0 ? item?.value : undefined);
        if (value !== undefined) yield { key: copyOf(own.key), value: copyOf(value) };
      } else {
        return;
      }
      if (order <= 0) item = stored.next();
      rest = reverse ? { begin: range.begin, end: at } : { begin: keyAfter(at), end: range.end };
    }
  } finally {
    stored.close();
  }
}

/** Stored items of a range, without keys that the transaction has cleared. */
class StoredItems {
  #scan: Generator<KeyValue, void, undefined>;

  constructor(
    readonly scope: ReadScope,
    readonly range: KeyRange,
    readonly reverse: boolean,
  ) {
    this.#scan = storedItems(scope, range, reverse);
  }

  next(): KeyValue | undefined {
    for (;;) {
      const step = this.#scan.next();
      if (step.done === true) return undefined;
      const cleared = this.scope.buffer.clearedAround(step.value.key);
      if (cleared === undefined) return step.value;
      // Skips the cleared range instead of reading it.
      this.close();
      const rest = this.reverse
        ? { begin: this.range.begin, end: later(this.range.begin, cleared.begin) }
        : { begin: earlier(this.range.end, cleared.end), end: this.range.end };
      this.#scan = storedItems(this.scope, rest, this.reverse);
    }
  }

  close(): void {
    this.#scan.return();
  }
}

/** Stored items in order, or backwards. Parts that the transaction has read before come from its cache. */
function* storedItems(scope: ReadScope, range: KeyRange, reverse: boolean): Generator<KeyValue, void, undefined> {
  let [begin, end] = [nameOf(range.begin), nameOf(range.end)];
  while (begin < end) {
    const found = reverse ? scope.cache.before(end) : scope.cache.from(begin);
    const known = found !== undefined && found.begin < end && found.end > begin ? found : undefined;
    if (known !== undefined && (reverse ? known.end >= end : known.begin <= begin)) {
      const items = known.items.slice(firstItem(known.items, begin), firstItem(known.items, end));
      for (const { key, value } of reverse ? items.reverse() : items) yield { key: keyOf(key), value: copyOf(value) };
      if (reverse) end = known.begin;
      else begin = known.end;
    } else {
      const [from, to] = [reverse ? (known?.end ?? begin) : begin, reverse ? end : (known?.begin ?? end)];
      yield* unreadItems(scope, from, to, reverse);
      if (reverse) end = from;
      else begin = to;
    }
  }
}

/** Reads the store, and adds to the cache what it has passed. */
function* unreadItems(scope: ReadScope, begin: string, end: string, reverse: boolean): Generator<KeyValue, void, undefined> {
  const items: ReadItem[] = [];
  let complete = false;
  try {
    for (const { key, value } of scope.records.scan({ begin: keyOf(begin), end: keyOf(end) }, reverse, scope.snapshot().lmdb)) {
      items.push({ key: nameOf(key), value });
      yield { key, value: copyOf(value) };
    }
    complete = true;
  } finally {
    const last = items.at(-1)?.key;
    if (reverse) scope.cache.addRange(complete ? begin : (last ?? end), end, items.reverse());
    else scope.cache.addRange(begin, complete ? end : last === undefined ? begin : `${last}\0`, items);
  }
}

const copyOrAbsent = (value: Bytes | undefined): Bytes | undefined => (value === undefined ? undefined : copyOf(value));
