/** S3 lists keys in the order of their bytes. fauxqs sorts them by a locale, so its pages would skip keys that begin with a capital letter. */
import type { Listing, ListOptions, S3Store, StoredObject } from './fauxqs.js';

/** Without these, strings have the order of their bytes in UTF-8. */
const SURROGATE = /[\ud800-\udfff]/;

function compareKeys(a: string, b: string): number {
  if (SURROGATE.test(a) || SURROGATE.test(b)) return Buffer.compare(Buffer.from(a), Buffer.from(b));
  return a < b ? -1 : Number(a > b);
}

function listingOf(objects: Iterable<StoredObject>, options: ListOptions): Listing {
  const { prefix = '', delimiter = '', maxKeys = 1_000, marker = '', startAfter = marker } = options;
  /** By its key. A directory has no object. */
  const entries = new Map<string, StoredObject | undefined>();
  for (const object of objects) {
    if (!object.key.startsWith(prefix) || compareKeys(object.key, startAfter) <= 0) continue;
    const endAt = delimiter === '' ? -1 : object.key.indexOf(delimiter, prefix.length);
    if (endAt === -1) entries.set(object.key, object);
    else entries.set(object.key.slice(0, endAt + delimiter.length), undefined);
  }
  // The previous page may have ended with a directory.
  entries.delete(startAfter);
  const first = [...entries.keys()].sort(compareKeys).slice(0, maxKeys);
  // fauxqs continues after the last object of a page, so directories behind that one wait for the next page.
  const lastObjectAt = first.findLastIndex((key) => entries.get(key) !== undefined);
  const page = first.length < entries.size && lastObjectAt !== -1 ? first.slice(0, lastObjectAt + 1) : first;
  return {
    objects: page.flatMap((key) => entries.get(key) ?? []),
    commonPrefixes: page.filter((key) => entries.get(key) === undefined),
    isTruncated: page.length < entries.size,
  };
}

export function listInOrder(store: S3Store): void {
  const listObjects = store.listObjects.bind(store);
  store.listObjects = (bucket, options = {}) => {
    const objects = store.buckets.get(bucket);
    // It throws the error of a missing bucket.
    return objects === undefined ? listObjects(bucket, options) : listingOf(objects.values(), options);
  };
}
