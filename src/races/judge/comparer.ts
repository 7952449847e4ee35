/**
 * Decides whether two bags of facts are equal, apart from masked values and one consistent renaming of generated ids. Arrays count as bags.
 *
 * The renaming is found by color refinement (Weisfeiler and Leman, 1968): an id is described by the places where it occurs, in which the other
 * ids are described in the same way. Equal bags always get equal descriptions. Unequal ones can too, if they differ only in long cycles of
 * references among rows that look alike.
 */
import { RollingHash } from '../../core/trace.js';
import { WALL_EPOCH_MICROS } from '../../sim/clock.js';
import type { JsonValue } from '../../simulation/sim.js';
import { expiresSoon, type Fact, sourcesOf } from '../facts.js';
import { DAY_MS, daysAhead, LOG_FILES } from '../sources.js';
import { generalized, GENERATED_KEY, ID } from './generated-names.js';
import type { Rules } from './rules.js';

const TIME = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d[\d.]*)?(?:Z|[+-]\d\d:?\d*)?|\w{3}, \d\d \w{3} \d{4} \d\d:\d\d:\d\d GMT/g;
/** Three years. */
const EPOCH_DISTANCE_MS_MAX = 3 * 365 * 86_400_000;
const [SLOT_MS, HOUR_MS] = [300_000, 3_600_000];
const ROUNDS = 4;
/** In a masked value, an id stands between two of these. JSON escapes the character everywhere else. */
const MARK = '\u0001';
const MARKED = new RegExp(`${MARK}([^${MARK}]*)${MARK}`, 'g');
export const MASKED = '*';

/** A value after masking. Leaves and keys are JSON with marked ids. */
export type Masked =
  | string
  | { readonly items: readonly Masked[] }
  | { readonly fields: readonly (readonly [key: string, value: Masked])[] };

type Colors = (id: string) => string;

/** What can be said about an id without its value: its sequence, or that it is random. */
const classOf: Colors = (id) => (/^\d{9}$/.test(id) ? `<id ${id.slice(0, 3)}>` : '<random>');

export function render(value: Masked, colorOf: Colors = classOf): string {
  if (typeof value === 'string') return value.includes(MARK) ? value.replace(MARKED, (_all, id: string) => colorOf(id)) : value;
  if ('items' in value)
    return `[${value.items
      .map((item) => render(item, colorOf))
      .sort()
      .join()}]`;
  return `{${value.fields
    .map(([key, field]) => `${render(key, colorOf)}:${render(field, colorOf)}`)
    .sort()
    .join()}}`;
}

/**
 * Runs take different times, so only the day is compared. The day before the run, on which the schema was made, counts as the same.
 * A round time of a later day is an appointment and stays, except in the hour after midnight UTC: all runs take place in that hour, so a
 * deadline that is rounded to minutes ends there.
 */
function dayAt(ms: number): string {
  const days = daysAhead(ms - WALL_EPOCH_MICROS / 1_000);
  if (days > 0 && ms % SLOT_MS === 0 && ms % DAY_MS > HOUR_MS) return `${new Date(ms).toISOString().slice(0, 16)}Z`;
  return Number.isNaN(days) || days === 0 || days === -1 ? '<time>' : `<time ${days > 0 ? '+' : ''}${days} d>`;
}

function dayOf(time: string): string {
  const hasZone = /(?:Z|GMT|:\d\d[\d.]*[+-]\d\d:?\d*)$/.test(time);
  return dayAt(Date.parse(time.replace(/^(.{10})T/, '$1 ') + (hasZone ? '' : 'Z')));
}

/** A value of `Date.now()`, as a number or a string. Seconds are not recognized, because amounts of money can be as large. */
const isEpochMs = (value: JsonValue): boolean =>
  typeof value !== 'object' &&
  /^\d{13}$/.test(String(value)) &&
  Math.abs(Number(value) - WALL_EPOCH_MICROS / 1_000) < EPOCH_DISTANCE_MS_MAX;

const leafOf = (value: JsonValue): string =>
  isEpochMs(value)
    ? dayAt(Number(value))
    : JSON.stringify(value)
        .replace(TIME, dayOf)
        .replace(ID, (id) => `${MARK}${id.toLowerCase()}${MARK}`);

const isData = (key: string): boolean => GENERATED_KEY.test(key) || key.search(ID) !== -1;

/** Calls the function with each leaf and its path. */
export function eachLeaf(value: JsonValue, path: string, visit: (leaf: JsonValue, path: string) => void): void {
  if (value === null || typeof value !== 'object') visit(value, path);
  else if (Array.isArray(value)) for (const item of value as readonly JsonValue[]) eachLeaf(item, `${path}[]`, visit);
  else for (const [key, field] of Object.entries(value)) eachLeaf(field, `${path}.${isData(key) ? '#' : key}`, visit);
}

/** A leaf without its times and ids. */
export const shapeOfLeaf = (leaf: JsonValue): string => render(leafOf(leaf));

/** Each id with the smallest object around it, and the path of that. */
function placesOf(value: Masked, path: string, around: Masked, found: (id: string, path: string, around: Masked) => void): void {
  if (typeof value === 'string') for (const [, id = ''] of value.matchAll(MARKED)) found(id, path, around);
  else if ('items' in value) for (const item of value.items) placesOf(item, path, around === value ? item : around, found);
  else {
    for (const field of value.fields) {
      const own = field[0].includes(MARK) ? { fields: [field] } : value;
      for (const part of field) placesOf(part, `${path}.${render(field[0])}`, own, found);
    }
  }
}

function hashOf(texts: readonly string[]): string {
  const hash = new RollingHash();
  hash.value(texts.toSorted());
  return hash.digest();
}

function described(facts: readonly (readonly [source: string, value: Masked])[]): string {
  const places = new Map<string, (readonly [path: string, around: Masked])[]>();
  for (const [source, value] of facts) placesOf(value, source, value, (id, ...place) => places.set(id, [...(places.get(id) ?? []), place]));
  let colorOf = classOf;
  for (let round = 0; round < ROUNDS && places.size > 0; round++) {
    const before = colorOf;
    const colors = new Map(
      [...places].map(([id, all]) => [
        id,
        hashOf([before(id), ...all.map(([path, around]) => path + render(around, (one) => (one === id ? '<this>' : before(one))))]),
      ]),
    );
    colorOf = (id) => colors.get(id) ?? '';
  }
  return hashOf(facts.map(([source, value]) => source + render(value, colorOf)));
}

/** Whether a pattern of `ignore` names a path, or something above it. */
export function matcherOf(patterns: readonly string[]): (path: string) => boolean {
  const sources = patterns.map((pattern) => pattern.replace(/[.+?^${}()|[\]\\]/g, '\\$&').replaceAll('*', '.*'));
  const all = new RegExp(`^(?:${sources.join('|')})(?:$|[.[])`);
  return (path) => patterns.length > 0 && all.test(path);
}

/** The paths that a pattern of `ignore` can name in a value, including those of empty arrays and objects. */
export function pathsIn(value: JsonValue, path: string): readonly string[] {
  if (value === null || typeof value !== 'object') return [path];
  const below = Array.isArray(value)
    ? (value as readonly JsonValue[]).flatMap((item) => pathsIn(item, `${path}[]`))
    : Object.entries(value).flatMap(([key, field]) => pathsIn(field, `${path}.${isData(key) ? '#' : key}`));
  return [path, ...below];
}

interface Forms {
  readonly general: Fact;
  readonly masked: Masked;
  readonly shape: string;
}

export class Comparer {
  readonly rules: Rules;
  readonly #volatile: ReadonlySet<string>;
  readonly #names: ReadonlySet<string>;
  readonly #isIgnored: (path: string) => boolean;
  readonly #isIgnoredField: (path: string) => boolean;
  readonly #known = new WeakMap<Fact, Forms>();

  constructor(rules: Rules) {
    this.rules = rules;
    this.#volatile = new Set(rules.volatile);
    this.#names = new Set(rules.names);
    this.#isIgnored = matcherOf(rules.ignored);
    // The path of a field named `log` looks like that of a log file.
    this.#isIgnoredField = matcherOf(rules.ignored.filter((pattern) => !LOG_FILES.includes(pattern)));
  }

  /** With generated names as ids, and without the facts of sources that are ignored under either name. */
  compared(facts: readonly Fact[]): readonly Fact[] {
    return facts
      .filter(([source]) => !this.#isIgnored(source))
      .map((fact) => this.#of(fact).general)
      .filter(([source]) => !this.#isIgnored(source));
  }

  masked(fact: Fact): Masked {
    return this.#of(fact).masked;
  }

  /** Equal for facts that differ only in ids and masked values. */
  shape(fact: Fact): string {
    return this.#of(fact).shape;
  }

  isEqual(left: readonly Fact[], right: readonly Fact[]): boolean {
    const sides = [this.compared(left), this.compared(right)];
    const [a, b] = sides.map((facts) =>
      facts
        .map((fact) => this.shape(fact))
        .sort()
        .join('\n'),
    );
    if (a !== b) return false;
    const [x, y] = sides.map((facts) => described(facts.map((fact) => [fact[0], this.masked(fact)])));
    return x === y;
  }

  /** The facts of `all` whose shape `others` does not have as often. */
  minus(all: readonly Fact[], others: readonly Fact[]): readonly Fact[] {
    const left = new Map<string, number>();
    for (const fact of others) left.set(this.shape(fact), (left.get(this.shape(fact)) ?? 0) + 1);
    return this.compared(all).filter((fact) => {
      const count = left.get(this.shape(fact)) ?? 0;
      left.set(this.shape(fact), count - 1);
      return count <= 0;
    });
  }

  /** The sources in which two states differ. */
  differing(left: readonly Fact[], right: readonly Fact[]): readonly string[] {
    return [...new Set([...this.minus(left, right), ...this.minus(right, left)].map(([source]) => source))].sort();
  }

  /** The sources that the service has changed between two states. An item that expires is no work. */
  workBetween(before: readonly Fact[], after: readonly Fact[]): readonly string[] {
    const removed = this.minus(before, after).filter((fact) => !expiresSoon(fact));
    return sourcesOf([...this.minus(after, before), ...removed]);
  }

  #of(fact: Fact): Forms {
    let known = this.#known.get(fact);
    if (known === undefined) {
      const general = generalized(fact, this.rules.generated);
      const masked = this.#mask(general[1], general[0]);
      known = { general, masked, shape: `${general[0]} ${render(masked)}` };
      this.#known.set(fact, known).set(general, known);
    }
    return known;
  }

  #mask(value: JsonValue, path: string): Masked {
    if (this.#isIgnoredField(path)) return MASKED;
    if (Array.isArray(value)) return { items: (value as readonly JsonValue[]).map((item) => this.#mask(item, `${path}[]`)) };
    if (value !== null && typeof value === 'object') {
      const keyOf = (key: string): string => (isData(key) && key.search(ID) === -1 ? `${MARK}${key}${MARK}` : leafOf(key));
      return { fields: Object.entries(value).map(([key, field]) => [keyOf(key), this.#mask(field, `${path}.${isData(key) ? '#' : key}`)]) };
    }
    // Null stays: whether `used_at` is set is state.
    if (value === null || !this.#volatile.has(path)) return leafOf(value);
    return this.#names.has(path) ? `${MARK}${JSON.stringify(value).replace(/^"|"$/g, '')}${MARK}` : MASKED;
  }
}
