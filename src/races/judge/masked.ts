/** Values without what differs between correct runs. */
import { RollingHash } from '../../core/trace.js';
import { isObject } from '../../core/values.js';
import type { JsonValue } from '../../simulation/sim.js';
import type { Fact, Span } from '../facts.js';
import { ID } from './generated-names.js';
import { isGeneratedKey, isList, type Leaf, leavesIn, matcherOf, pathOfField } from './paths.js';
import type { Rules } from './rules.js';
import { secondsAsMs, type Time, withDays } from './times.js';

/** In a masked value, an id stands between two of these. JSON escapes the character everywhere else. */
export const MARK = '\u0001';
export const MARKED = new RegExp(`${MARK}([^${MARK}]*)${MARK}`, 'g');
export const MASKED = '*';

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

const marked = (id: string): string => `${MARK}${id}${MARK}`;
const leafOf = (value: JsonValue, onTime?: (ms: number) => void): string =>
  withDays(value, onTime).replace(ID, (id) => marked(id.toLowerCase()));
const keyOf = (key: string): string => (isGeneratedKey(key) && key.search(ID) === -1 ? marked(key) : leafOf(key));

/** A leaf without its times and ids. */
export const shapeOfLeaf = (leaf: JsonValue): string => render(leafOf(leaf));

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

interface Collected {
  readonly span: Span | undefined;
  readonly times: Time[];
  readonly lists: MaskedFact['lists'][number][];
}

/** The cases of 0.3.0 ignore files by this pattern, which the path of a field named `log` would match too. */
const LOG_FILE = 'file *.log';
/** Mongoose counts there how often an array was saved, even with a value that another request has just added. */
const VERSION_KEY = '.__v';

export class Masker {
  readonly #rules: Rules;
  readonly #volatile: ReadonlySet<string>;
  readonly #steady: ReadonlyMap<string, ReadonlySet<string>>;
  readonly #isIgnored: (path: string) => boolean;

  constructor(rules: Rules) {
    this.#rules = rules;
    this.#volatile = new Set(rules.volatile);
    this.#steady = new Map(rules.cells?.map(({ path, steady }) => [path, new Set(steady)]));
    this.#isIgnored = matcherOf(rules.ignored.filter((pattern) => pattern !== LOG_FILE));
  }

  mask([source, value, { span, ttlMs = Number.POSITIVE_INFINITY } = {}]: Fact): MaskedFact {
    const collected: Collected = { span, times: [], lists: [] };
    const masked = this.#mask({ path: source, value, item: value }, collected);
    const { times, lists } = collected;
    const path = `${source}.expires`;
    if (span !== undefined && Number.isFinite(ttlMs) && !this.#isIgnored(path)) times.push({ path, ms: span.toMs + ttlMs, span });
    times.sort((a, b) => Number(a.path > b.path) - Number(a.path < b.path) || a.ms - b.ms);
    return { masked, times, lists };
  }

  shapeOf(node: Leaf): string {
    return render(this.#mask(node, { span: undefined, times: [], lists: [] }));
  }

  #mask(node: Leaf, collected: Collected): Masked {
    const { path, value, item } = node;
    if (this.#isIgnored(path) || path.endsWith(VERSION_KEY)) return MASKED;
    if (isList(value)) {
      const items = value.map((inner) => this.#mask({ path: `${path}[]`, value: inner, item: inner }, collected));
      collected.lists.push({ path, items });
      return { items, isOrdered: this.#rules.ordered?.includes(path) === true };
    }
    if (!isObject(value)) return this.#maskLeaf(node, collected);
    const fields = Object.entries(value);
    return {
      fields: fields.map(([key, field]) => [keyOf(key), this.#mask({ path: pathOfField(path, key), value: field, item }, collected)]),
    };
  }

  #maskLeaf(leaf: Leaf, { span, times }: Collected): Masked {
    const { path, value } = leaf;
    if (this.#isVolatile(leaf)) return this.#rules.names.includes(path) ? marked(JSON.stringify(value).replace(/^"|"$/g, '')) : MASKED;
    const inMs = this.#rules.times?.inSeconds.includes(path) === true ? secondsAsMs(value) : undefined;
    return leafOf(inMs ?? value, span && ((ms) => times.push({ path, ms, span })));
  }

  #isVolatile({ path, value, item }: Leaf): boolean {
    // Null stays: whether `used_at` is set is state.
    if (value === null || !this.#volatile.has(path)) return false;
    const steady = this.#steady.get(path);
    return steady === undefined || steady.size === 0 || !markersOf(item).some((marker) => steady.has(marker));
  }
}
