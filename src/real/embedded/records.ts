/**
 * Storage of keys and values in LMDB, which takes keys of 1 to 4,026 bytes (8 KiB pages) where FoundationDB takes 0 to 10,000. Every stored
 * key gets one byte in front. Keys longer than `DIRECT_KEY_BYTES_MAX` with the same beginning share one record, a sorted list. It is stored
 * right after the direct key with that beginning, so the order of the store is the order of the keys. Each record has a CRC-32 over key and
 * content, because LMDB does not detect damaged pages.
 */
import { crc32 } from 'node:zlib';
import type { Database as Store, Transaction as Snapshot } from 'lmdb';
import { type Bytes, DatabaseError, databaseErrorCode, type KeyValue } from '../../core/ports.js';
import { compareKeys, copyOf, countBefore, type KeyRange, keyAfter, pooledCopyOf } from './key-order.js';

/** Longest key with a record of its own. A write of a longer key rewrites all keys with the same first 4,000 bytes. */
const DIRECT_KEY_BYTES_MAX = 4_000;
/** Length of the prefix of every stored key, because LMDB has no empty key. */
const FRONT = 1;
const CHECKSUM_BYTES = 4;
/** What LMDB adds to a record, and what it leaves unused around a long one: two pages. */
const RECORD_HEADER_BYTES = 16;
const UNUSED_BYTES_MAX = 16_384;
/** A longer record may get a run of pages of its own. */
const SHORT_BYTES_MAX = 4_000;

/** A sub-database of LMDB with binary keys and values. */
export type ByteStore = Store<Buffer, Buffer>;

/** The key comes second and is never empty: zlib's crc32 resets the running checksum for an empty buffer. */
const checksum = (storedKey: Bytes, content: Bytes): number => crc32(storedKey, crc32(content));

/** Prepends a checksum to the content. */
export function sealed(storedKey: Bytes, content: Bytes): Buffer {
  const record = Buffer.allocUnsafe(CHECKSUM_BYTES + content.length);
  record.set(content, CHECKSUM_BYTES);
  record.writeUInt32LE(checksum(storedKey, content), 0);
  return record;
}

/** Checks a record and copies its content. Throws `checksumFailed` for a damaged record. */
export function unsealed(storedKey: Bytes, record: Buffer): Bytes {
  const content = pooledCopyOf(record.subarray(CHECKSUM_BYTES, record.length));
  if (record.length < CHECKSUM_BYTES || checksum(storedKey, content) !== record.readUInt32LE(0)) {
    throw new DatabaseError(
      databaseErrorCode.checksumFailed,
      `the record of key ${Buffer.from(storedKey)
        .subarray(FRONT, FRONT + 64)
        .toString('hex')} (hex, first 64 bytes) is damaged: its checksum does not fit; restore the store from a copy`,
    );
  }
  return content;
}

/** The binding takes a snapshot here as in `get`, but its types do not say so. */
type FastReader = { getBinaryFast(key: Buffer, options: { readonly transaction: Snapshot | undefined }): Buffer | undefined };

/**
 * Reads a record without a copy, in the current write transaction when there is no snapshot. The next read overwrites it, and only its
 * `length` says where it ends.
 */
export const borrow = (store: FastReader, storedKey: Buffer, snapshot?: Snapshot): Buffer | undefined =>
  store.getBinaryFast(storedKey, { transaction: snapshot });

/** What a write transaction has done to a table, as far as that takes new pages. */
export class Effort {
  /** Places in the order of keys that were changed. */
  places = 0;
  /** Of written records, with the unused parts of their pages. */
  shortBytes = 0;
  longBytes = 0;
  removedBytes = 0;

  wrote(key: Bytes, record: Bytes): void {
    const bytes = RECORD_HEADER_BYTES + key.length + record.length;
    // A leaf may be a third full after a split.
    if (bytes <= SHORT_BYTES_MAX) this.shortBytes += 3 * bytes;
    else this.longBytes += bytes + UNUSED_BYTES_MAX;
  }
}

export class Records {
  readonly #store: ByteStore;
  /** Growth of keys and records in bytes since the store last set it to 0; negative when they shrank. */
  growth = 0;
  /** Since the store last replaced it. */
  effort = new Effort();

  constructor(store: ByteStore) {
    this.#store = store;
  }

  /** Reads in the snapshot, or in the current write transaction when it is absent. */
  get(key: Bytes, snapshot?: Snapshot): Bytes | undefined {
    const stored = storedKeyOf(key);
    const record = borrow(this.#store, stored, snapshot);
    if (record === undefined) return undefined;
    const content = unsealed(stored, record);
    if (key.length <= DIRECT_KEY_BYTES_MAX) return content;
    return decodeBucket(stored, content).find((item) => compareKeys(item.key, key) === 0)?.value;
  }

  /** Requires a write transaction. */
  put(key: Bytes, value: Bytes): void {
    const stored = storedKeyOf(key);
    if (key.length <= DIRECT_KEY_BYTES_MAX) {
      this.#replace(stored, sealed(stored, value));
      return;
    }
    const items = this.#bucket(stored);
    const at = countBefore(items, (item) => compareKeys(item.key, key) < 0);
    const held = items[at];
    items.splice(at, held !== undefined && compareKeys(held.key, key) === 0 ? 1 : 0, { key, value });
    this.#replace(stored, sealed(stored, encodeBucket(items)));
  }

  /** Requires a write transaction. */
  remove(key: Bytes): void {
    const stored = storedKeyOf(key);
    if (key.length <= DIRECT_KEY_BYTES_MAX) {
      this.#replace(stored, undefined);
      return;
    }
    const items = this.#bucket(stored);
    const rest = items.filter((item) => compareKeys(item.key, key) !== 0);
    if (rest.length === items.length) return;
    this.#replace(stored, rest.length === 0 ? undefined : sealed(stored, encodeBucket(rest)));
  }

  /** Requires a write transaction. */
  removeRange({ begin, end }: KeyRange): void {
    // LMDB at once reuses the pages that it has copied and emptied, so only the two ends of the range count.
    const places = this.effort.places + 2;
    // In parts, because a cursor does not survive writes, and the range may not fit into memory.
    for (let from = begin; ; ) {
      const part: Bytes[] = [];
      for (const { key } of this.scan({ begin: from, end }, false)) {
        part.push(key);
        if (part.length === 1_000) break;
      }
      for (const key of part) this.remove(key);
      this.effort.places = Math.min(this.effort.places, places);
      const last = part.at(-1);
      if (last === undefined || part.length < 1_000) return;
      from = keyAfter(last);
    }
  }

  /** Items of the range in order, or backwards. The caller must end the iteration, which closes the cursor. */
  *scan({ begin, end }: KeyRange, reverse: boolean, snapshot?: Snapshot): Generator<KeyValue, void, undefined> {
    if (compareKeys(begin, end) >= 0) return;
    const [low, high] = [storedKeyOf(begin), storedEndOf(end)];
    const bounds = reverse ? { start: high, end: low, reverse, exclusiveStart: true, inclusiveEnd: true } : { start: low, end: high };
    const found = this.#store.getRange({ ...bounds, ...(snapshot === undefined ? {} : { transaction: snapshot }) });
    for (const { key: stored, value: record } of found) {
      const content = unsealed(stored, record);
      if (stored.length <= FRONT + DIRECT_KEY_BYTES_MAX) {
        yield { key: copyOf(stored.subarray(FRONT)), value: content };
        continue;
      }
      const inside = decodeBucket(stored, content).filter(({ key }) => compareKeys(key, begin) >= 0 && compareKeys(key, end) < 0);
      yield* reverse ? inside.reverse() : inside;
    }
  }

  #replace(stored: Buffer, record: Buffer | undefined): void {
    const former = this.#store.getBinaryFast(stored);
    if (former !== undefined) this.growth -= stored.length + former.length;
    if (record !== undefined) this.growth += stored.length + record.length;
    if (record === undefined && former === undefined) return;
    this.effort.places++;
    this.effort.removedBytes += former?.length ?? 0;
    if (record === undefined) this.#store.removeSync(stored);
    else {
      this.effort.wrote(stored, record);
      this.#store.putSync(stored, record);
    }
  }

  #bucket(stored: Buffer): KeyValue[] {
    const record = this.#store.get(stored);
    return record === undefined ? [] : decodeBucket(stored, unsealed(stored, record));
  }
}

/** The stored key: the key's own record, or the shared one of long keys with the same beginning. */
function storedKeyOf(key: Bytes): Buffer {
  const direct = key.length <= DIRECT_KEY_BYTES_MAX;
  const stored = Buffer.allocUnsafe(FRONT + (direct ? key.length : DIRECT_KEY_BYTES_MAX + 1));
  stored[0] = FRONT;
  if (direct) {
    stored.set(key, FRONT);
  } else {
    stored.set(key.subarray(0, DIRECT_KEY_BYTES_MAX), FRONT);
    stored[stored.length - 1] = 0;
  }
  return stored;
}

/** The stored key that ends a scan up to `end`. It comes after a shared record that may contain keys before `end`. */
function storedEndOf(end: Bytes): Buffer {
  const stored = storedKeyOf(end);
  return end.length <= DIRECT_KEY_BYTES_MAX ? stored : Buffer.concat([stored, Uint8Array.of(0)]);
}

function encodeBucket(items: readonly KeyValue[]): Bytes {
  const sizes = items.reduce((sum, { key, value }) => sum + 6 + key.length - DIRECT_KEY_BYTES_MAX + value.length, 0);
  const content = Buffer.allocUnsafe(sizes);
  let at = 0;
  for (const { key, value } of items) {
    at = content.writeUInt16LE(key.length - DIRECT_KEY_BYTES_MAX, at);
    at = content.writeUInt32LE(value.length, at);
    content.set(key.subarray(DIRECT_KEY_BYTES_MAX), at);
    content.set(value, at + key.length - DIRECT_KEY_BYTES_MAX);
    at += key.length - DIRECT_KEY_BYTES_MAX + value.length;
  }
  return content;
}

function decodeBucket(stored: Buffer, content: Bytes): KeyValue[] {
  const view = Buffer.from(content.buffer, content.byteOffset, content.length);
  const beginning = stored.subarray(FRONT, FRONT + DIRECT_KEY_BYTES_MAX);
  const items: KeyValue[] = [];
  for (let at = 0; at < view.length; ) {
    const rest = view.readUInt16LE(at);
    const size = view.readUInt32LE(at + 2);
    const key = new Uint8Array(DIRECT_KEY_BYTES_MAX + rest);
    key.set(beginning);
    key.set(view.subarray(at + 6, at + 6 + rest), DIRECT_KEY_BYTES_MAX);
    items.push({ key, value: copyOf(content.subarray(at + 6 + rest, at + 6 + rest + size)) });
    at += 6 + rest + size;
  }
  return items;
}
