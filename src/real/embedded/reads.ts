/** The reads of a transaction: merges stored items with the transaction's own writes and records what each read depends on. */
import { type Bytes, type KeySelector, type KeyValue, type RangeOptions, type RangeResult } from '../../core/ports.js';
import { firstItem, type ReadCache, type ReadItem } from '../../database-client/read-cache.js';
import { ITEM_BYTES, rangeBytesMax } from '../../database-client/sizes.js';
import { compareKeys, copyOf, earlier, END_KEY, FIRST_KEY, type KeyRange, keyAfter, keyOf, later, nameOf } from './key-order.js';
import { checkBound, checkReadKey, ownSelector } from './legal.js';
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
export async function readSelector(scope: ReadScope, selector: KeySelector): Promise<Bytes> {
  return copyOf(await findKey(scope, ownSelector(selector)));
}

export async function readRange(
  scope: ReadScope,
  begin: Bytes | KeySelector,
  end: Bytes | KeySelector,
  options: RangeOptions = {},
): Promise<RangeResult> {
  const { limit = 0, reverse = false } = options;
  const bytesMax = rangeBytesMax(options);
  const [from, to] = [boundOf(begin), boundOf(end)];
  // Waits only if a bound needs a read. The result must not include writes that follow the call.
  const range: KeyRange = {
    begin: from instanceof Uint8Array ? from : await findKey(scope, from),
    end: to instanceof Uint8Array ? to : await findKey(scope, to),
  };
  if (compareKeys(range.begin, range.end) >= 0) return { items: [], more: false };

  const items: KeyValue[] = [];
  const upTo = (key: Bytes): KeyRange => (reverse ? { begin: key, end: range.end } : { begin: range.begin, end: keyAfter(key) });
  let bytes = 0;
  let more = false;
  for (const item of merged(scope, range, reverse)) {
    items.push(item);
    bytes += ITEM_BYTES + item.key.length + item.value.length;
    more = (limit > 0 && items.length === limit) || (bytesMax > 0 && bytes >= bytesMax);
    if (more) break;
    if (items.length % ITEMS_A_TURN !== 0) continue;
    // Recorded now, because the transaction may overwrite these keys while it waits, which would hide the dependency.
    scope.dependOn(upTo(item.key));
    await scope.pause();
  }
  const last = items.at(-1);
  const seen = more && last !== undefined ? upTo(last.key) : range;
  scope.buffer.refuseUnreadable(seen);
  scope.dependOn(seen);
  return { items, more };
}

/** The bound as a key if that needs no read, else as a selector. */
function boundOf(bound: Bytes | KeySelector): Bytes | KeySelector {
  if (bound instanceof Uint8Array) {
    checkBound(bound);
    return copyOf(bound);
  }
  const selector = ownSelector(bound);
  return selector.offset === 1 ? anchorOf(selector) : selector;
}

/** The first possible key after the selector's own. */
const anchorOf = ({ key, orEqual }: KeySelector): Bytes => (orEqual ? earlier(keyAfter(key), END_KEY) : key);

async function findKey(scope: ReadScope, selector: KeySelector): Promise<Bytes> {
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
    if (visited % ITEMS_A_TURN !== 0) continue;
    scope.dependOn(upTo(key));
    await scope.pause();
  }
  scope.buffer.refuseUnreadable(upTo(found));
  scope.dependOn(upTo(found));
  return found ?? (forward ? END_KEY : FIRST_KEY);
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
