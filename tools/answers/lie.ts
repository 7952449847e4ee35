/**
 * A lie: one field of an answer that clients see wrong in one way. Nothing here knows the scenarios. Fields, lists and maps are read off the
 * answers.
 */
import type { TraceValue } from '../../src/core/ports.js';

/**
 * `older`: a value that the same field of the same object had before. `other`: one of another object. `invent`: an element too many, or a text
 * that was never there.
 */
export const WAYS = ['empty', 'older', 'other', 'off by one', 'negate', 'drop last', 'swap', 'invent'] as const;
export type Way = (typeof WAYS)[number];

/**
 * A field of the answers to one operation. `path` is `a.b`, with `[]` for an element of a list and `{}` for an entry of a map. It is empty for
 * the whole answer.
 */
export interface Field {
  readonly operation: string;
  readonly path: string;
}

export interface Lie extends Field {
  readonly way: Way;
}

/** An answer that a client got. `object` names what it is about. */
export interface Answer {
  readonly operation: string;
  readonly object: string;
  readonly result: TraceValue;
}

type Fields = { readonly [name: string]: TraceValue };
/** Where a path leads in one answer. */
type Place = readonly (string | number)[];

const isList = (value: TraceValue | undefined): value is readonly TraceValue[] => Array.isArray(value);
const isFields = (value: TraceValue | undefined): value is Fields => typeof value === 'object' && value !== null && !isList(value);
/** Names of entries have digits, names of fields have none. */
const isMap = (value: Fields): boolean => Object.keys(value).length > 0 && Object.keys(value).every((name) => /\d/.test(name));
const same = (a: TraceValue, b: TraceValue): boolean => JSON.stringify(a) === JSON.stringify(b);

/** Every path in an answer. */
export function pathsOf(value: TraceValue, path = '', found = new Set<string>()): ReadonlySet<string> {
  found.add(path);
  if (isList(value)) for (const one of value) pathsOf(one, `${path}[]`, found);
  if (!isFields(value)) return found;
  const map = isMap(value);
  for (const [name, one] of Object.entries(value)) pathsOf(one, map ? `${path}{}` : path === '' ? name : `${path}.${name}`, found);
  return found;
}

/** The last place to which the path leads; undefined if there is none. */
function placeOf(value: TraceValue, [step, ...rest]: readonly string[]): Place | undefined {
  if (step === undefined) return [];
  const names: readonly (string | number)[] =
    step === '[]'
      ? isList(value)
        ? value.map((_, i) => i).reverse()
        : []
      : !isFields(value)
        ? []
        : step === '{}'
          ? isMap(value)
            ? Object.keys(value).sort().reverse()
            : []
          : step in value
            ? [step]
            : [];
  for (const name of names) {
    const below = placeOf((value as Record<string | number, TraceValue>)[name] as TraceValue, rest);
    if (below !== undefined) return [name, ...below];
  }
  return undefined;
}

const at = (value: TraceValue, place: Place): TraceValue =>
  place.reduce<TraceValue>((one, name) => (one as Record<string | number, TraceValue>)[name] as TraceValue, value);

function replaced(value: TraceValue, [name, ...rest]: Place, by: TraceValue): TraceValue {
  if (name === undefined) return by;
  if (isList(value)) return value.map((one, i) => (i === name ? replaced(one, rest, by) : one));
  return { ...(value as Fields), [name]: replaced((value as Fields)[name] as TraceValue, rest, by) };
}

function emptied(value: TraceValue): TraceValue {
  if (typeof value === 'string') return '';
  if (typeof value === 'number') return 0;
  if (typeof value === 'boolean') return false;
  return isList(value) ? [] : value === null ? null : {};
}

/** The last two elements that differ change places. */
function swapped(list: readonly TraceValue[]): TraceValue | undefined {
  const i = list.findLastIndex((one, index) => index > 0 && !same(one, list[index - 1] as TraceValue));
  return i === -1 ? undefined : [...list.slice(0, i - 1), list[i] as TraceValue, list[i - 1] as TraceValue, ...list.slice(i + 1)];
}

function invented(value: TraceValue): TraceValue | undefined {
  if (value === null) return 'invented';
  if (typeof value === 'string') return `${value}?`;
  const last = isList(value) ? value.at(-1) : undefined;
  return last === undefined ? undefined : [...(value as readonly TraceValue[]), typeof last === 'string' ? `${last}?` : last];
}

/** Tells one lie in all answers of one run. */
export class Liar {
  readonly #lie: Lie;
  readonly #steps: readonly string[];
  /** True values of the field by object and place. The place that had a value last is last. */
  readonly #seen = new Map<string, TraceValue[]>();
  /** Answers that it has changed. */
  changed = 0;

  constructor(lie: Lie) {
    this.#lie = lie;
    this.#steps = lie.path.match(/\[\]|\{\}|[^.[\]{}]+/g) ?? [];
  }

  /** What the client sees instead of this result. */
  tell({ operation, object, result }: Answer): TraceValue {
    const place = operation === this.#lie.operation ? placeOf(result, this.#steps) : undefined;
    if (place === undefined) return result;
    const value = at(result, place);
    const wrong = this.#falsified(value, `${object} ${place.map((name) => (typeof name === 'number' ? '[]' : name)).join('.')}`);
    if (wrong === undefined || same(wrong, value)) return result;
    this.changed += 1;
    return replaced(result, place, structuredClone(wrong));
  }

  #falsified(value: TraceValue, place: string): TraceValue | undefined {
    switch (this.#lie.way) {
      case 'empty':
        return emptied(value);
      case 'off by one':
        return typeof value === 'number' ? value + 1 : undefined;
      case 'negate':
        return typeof value === 'boolean' ? !value : undefined;
      case 'drop last':
        if (isList(value)) return value.slice(0, -1);
        return isFields(value) && isMap(value) ? Object.fromEntries(Object.entries(value).slice(0, -1)) : undefined;
      case 'swap':
        return isList(value) ? swapped(value) : undefined;
      case 'invent':
        return invented(value);
      case 'older':
      case 'other':
        return this.#earlier(value, place);
    }
  }

  /** The latest different value of the same place, or of the others. */
  #earlier(value: TraceValue, place: string): TraceValue | undefined {
    const wantsOwn = this.#lie.way === 'older';
    const found = [...this.#seen].filter(([one]) => (one === place) === wantsOwn).flatMap(([, values]) => values);
    const own = this.#seen.get(place) ?? [];
    this.#seen.delete(place);
    this.#seen.set(place, [...own, value]);
    return found.findLast((one) => !same(one, value));
  }
}
