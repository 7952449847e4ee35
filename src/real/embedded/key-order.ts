/** The order of keys: bytes compared as unsigned numbers, and a prefix before its extensions. */
import type { Bytes } from '../../core/ports.js';

/** `[begin, end)`. */
export interface KeyRange {
  readonly begin: Bytes;
  readonly end: Bytes;
}

/** V8 keeps arrays up to this length on its heap. Native code and `.buffer` move them out of it, which takes longer than any loop. */
const ON_HEAP_BYTES_MAX = 64;

/** Below 0 when `a` comes first, 0 for equal keys. */
export function compareKeys(a: Bytes, b: Bytes): number {
  const common = Math.min(a.length, b.length);
  if (common > ON_HEAP_BYTES_MAX) return Buffer.compare(a, b);
  for (let i = 0; i < common; i++) if (a[i] !== b[i]) return (a[i] ?? 0) - (b[i] ?? 0);
  return a.length - b.length;
}

/** Copies into a plain Uint8Array. `slice` would not copy a Buffer, which callers may pass. */
export function copyOf(bytes: Bytes): Bytes {
  return new Uint8Array(bytes);
}

/** A cheaper copy that shares its buffer with others. For bytes that stay inside the store. */
export const pooledCopyOf = (bytes: Bytes): Bytes => Buffer.from(bytes);

/** The first possible key after this one. */
export function keyAfter(key: Bytes): Bytes {
  const next = new Uint8Array(key.length + 1);
  next.set(key);
  return next;
}

const later = (a: Bytes, b: Bytes): Bytes => (compareKeys(a, b) >= 0 ? a : b);

const shortKey = Buffer.alloc(4 * ON_HEAP_BYTES_MAX);

/** The key as a string for a Map, one character for each byte. */
export function nameOf(key: Bytes): string {
  if (key.length > shortKey.length) return Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1');
  shortKey.set(key);
  return shortKey.toString('latin1', 0, key.length);
}

/** The inverse of `nameOf`. The bytes share their buffer with others. */
export const keyOf = (name: string): Bytes => Buffer.from(name, 'latin1');

export const rangeOf = ([begin, end]: readonly [string, string]): KeyRange => ({ begin: keyOf(begin), end: keyOf(end) });

/** Number of leading items for which `isBefore` holds. It must hold for no item after them. */
export function countBefore<T>(sorted: readonly T[], isBefore: (item: T) => boolean): number {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    // the index is below the length
    if (isBefore(sorted[middle] as T)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The same keys as disjoint, non-empty ranges in order. */
export function mergeRanges(ranges: readonly KeyRange[]): readonly KeyRange[] {
  const sorted = ranges.filter((range) => compareKeys(range.begin, range.end) < 0).sort((a, b) => compareKeys(a.begin, b.begin));
  const merged: KeyRange[] = [];
  for (const range of sorted) {
    const last = merged.at(-1);
    if (last !== undefined && compareKeys(range.begin, last.end) <= 0) {
      merged[merged.length - 1] = { begin: last.begin, end: later(last.end, range.end) };
    } else {
      merged.push(range);
    }
  }
  return merged;
}

/** Whether any of the disjoint, sorted ranges overlaps `[begin, end)`. */
export function meets(ranges: readonly KeyRange[], begin: Bytes, end: Bytes): boolean {
  const next = ranges[countBefore(ranges, (range) => compareKeys(range.end, begin) <= 0)];
  return next !== undefined && compareKeys(next.begin, end) < 0;
}

/** Whether any of the disjoint, sorted ranges contains the key. */
export function holds(ranges: readonly KeyRange[], key: Bytes): boolean {
  const next = ranges[countBefore(ranges, (range) => compareKeys(range.end, key) <= 0)];
  return next !== undefined && compareKeys(next.begin, key) <= 0;
}
