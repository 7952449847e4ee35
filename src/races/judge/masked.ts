/** Values without what differs between correct runs. */
import { RollingHash } from '../../core/trace.js';
import { isObject } from '../../core/values.js';
import type { JsonValue } from '../../simulation-api/sim.js';
import { idPattern } from './generated-names.js';
import { isGeneratedKey, type Leaf, leavesIn } from './paths.js';
import { type Time, withDays } from './time-values.js';

/** In a masked value, an id stands between two of these. JSON escapes the character everywhere else. */
export const MARK = '\u0001';
export const MARKED = new RegExp(`${MARK}([^${MARK}]*)${MARK}`, 'g');
export const MASKED = '*';
/** Most leaves have neither, and this is much quicker to find than they are. */
const MAY_HAVE_TIME_OR_ID = /[\da-f]{8}|\d\d:\d\d/i;

/** Leaves and keys are JSON with marked ids. */
export type Masked =
  | string
  | { readonly items: readonly Masked[]; readonly isOrdered: boolean }
  | { readonly fields: readonly (readonly [key: string, value: Masked])[] };

export type Colors = (id: string) => string;

/** What can be said about an id without its value: its sequence, or that it is random. */
export const classOfId: Colors = (id) => (/^\d{9}$/.test(id) ? `<id ${id.slice(0, 3)}>` : '<random>');

export function render(value: Masked, colorOf: Colors = classOfId): string {
  if (typeof value === 'string') return value.includes(MARK) ? value.replace(MARKED, (_all, id: string) => colorOf(id)) : value;
  if ('items' in value) {
    const items = value.items.map((item) => render(item, colorOf));
    return `[${(value.isOrdered ? items : items.sort()).join()}]`;
  }
  const fields = value.fields.map(([key, field]) => `${render(key, colorOf)}:${render(field, colorOf)}`);
  return `{${fields.sort().join()}}`;
}

export function hashOf(texts: readonly string[]): string {
  const hash = new RollingHash();
  hash.value(texts.toSorted());
  return hash.digest();
}

export const marked = (id: string): string => `${MARK}${id}${MARK}`;

export function leafOf(value: JsonValue, onTime?: (ms: number) => void): string {
  const json = JSON.stringify(value);
  return MAY_HAVE_TIME_OR_ID.test(json) ? withDays(value, onTime).replace(idPattern(), (id) => marked(id.toLowerCase())) : json;
}

export const keyOf = (key: string): string => (isGeneratedKey(key) && key.search(idPattern()) === -1 ? marked(key) : leafOf(key));

/** A leaf without its times and ids. */
export const shapeOfLeaf = (leaf: JsonValue): string => render(leafOf(leaf));

export const shapesOf = (leaves: readonly Leaf[]): string => JSON.stringify(leaves.map(({ value }) => shapeOfLeaf(value)).sort());

/** @param field the path within the item */
export const markerOf = (field: string, value: JsonValue): string => hashOf([`${field}=${shapeOfLeaf(value)}`]);

const knownMarkers = new WeakMap<object, readonly string[]>();

/**
 * Each field of an item with its value, such as `name="etag"`. Markers tell the rows of a table apart, even without a primary key or in a
 * response. They are hashed, because a saved case has them.
 */
export function markersOf(item: JsonValue): readonly string[] {
  if (!isObject(item)) return [];
  const make = (): readonly string[] => {
    const own = leavesIn([['', item]]).filter((leaf) => leaf.item === item);
    return own.map(({ path, value }) => markerOf(path, value));
  };
  const markers = knownMarkers.get(item) ?? make();
  knownMarkers.set(item, markers);
  return markers;
}

/** Without the leaf itself: that two runs have one value says nothing about its cell. */
export function markersBeside({ path, item }: Leaf): readonly string[] {
  const itself = leavesIn([['', item]])
    .filter((own) => own.item === item && path.endsWith(own.path))
    .map((own) => markerOf(own.path, own.value));
  return markersOf(item).filter((marker) => !itself.includes(marker));
}

export interface MaskedFact {
  readonly masked: Masked;
  /** By path, and then by time. */
  readonly times: readonly Time[];
  /** Its lists, with their items in the stored order. */
  readonly lists: readonly { readonly path: string; readonly items: readonly Masked[] }[];
}
