/** Corrects the listings of fauxqs. It sorts keys by a locale, not by their bytes, so its pages would skip keys that begin with a capital letter. */
import { type HttpRequest, queryOf } from '../../core/operations/request.js';
import type { Listing, ListOptions, S3Store, StoredObject } from './fauxqs.js';
import type { AwsRequest } from './request.js';

/** Without these, strings have the order of their bytes in UTF-8. */
const SURROGATE = /[\ud800-\udfff]/;
const LISTINGS = /^ListObject(?:s|sV2|Versions)$/;
/** The elements of a listing that hold a key, or a part of one. */
const NAMES = /(?<=<(?:Key|Prefix|Delimiter|StartAfter|(?:Next)?(?:Key)?Marker)>)[^<]+/g;
const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };

export function compareKeys(a: string, b: string): number {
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
    isTruncated: maxKeys > 0 && page.length < entries.size,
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

/** S3 encodes a name like the value of a form, with `+` for a space, but keeps its slashes. */
function urlEncoded(xml: string): string {
  const name = xml.replace(/&#?(\w+);/g, (_, entity: string) => ENTITIES[entity] ?? String.fromCharCode(Number(entity)));
  return new URLSearchParams({ '': name }).toString().slice('='.length).replaceAll('%2F', '/');
}

/** Gives the response to a listing the form that S3 sends, and returns any other unchanged. */
export function correctListing({ name }: AwsRequest, sent: HttpRequest, payload: unknown): unknown {
  if (!LISTINGS.test(name) || typeof payload !== 'string') return payload;
  const query = queryOf(sent);
  // Without a delimiter, a client has to continue after the last key.
  const xml = query.get('delimiter') ? payload : payload.replace(/<NextMarker>[^<]*<\/NextMarker>/, '');
  if (query.get('encoding-type') !== 'url') return xml;
  return xml.replace(NAMES, urlEncoded).replace('<IsTruncated>', '<EncodingType>url</EncodingType>$&');
}
