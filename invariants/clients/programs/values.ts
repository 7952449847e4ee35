/** The values of actor programs, and the text by which events report and compare them. */
import { dateOf, isDate } from '../../../src/core/dates.js';
import { canonical, RollingHash } from '../../../src/core/trace.js';
import { isObject } from '../../../src/core/values.js';
import type { Value } from './program.js';

/** Longer text is cut, and ends with its length and hash. */
const SHOWN_LENGTH_MAX = 240;

const SPECIAL: Readonly<Record<string, () => unknown>> = {
  undefined: () => undefined,
  date: () => dateOf(0),
  toJSON: () => ({ toJSON: () => 'as JSON' }),
  map: () => new Map([[1, 2]]),
  nan: () => Number.NaN,
};

/** A new JavaScript value. */
export function build(value: Value): unknown {
  if (!isObject(value)) return value;
  if ('$long' in value) return ''.padEnd(value.$long as number, value.of as string);
  return '$js' in value ? SPECIAL[value.$js as string]?.() : asJson(value);
}

/** The value after a round trip through JSON. */
export const asJson = (value: unknown): unknown => JSON.parse(JSON.stringify(value ?? null));

/** The value as the store gives it back. */
export function asStored(value: unknown): unknown {
  if (isDate(value)) return dateOf(value.getTime());
  if (!isObject(value)) return value ?? null;
  if (Array.isArray(value)) return value.map(asStored);
  return Object.fromEntries(Object.entries(value).flatMap(([name, item]) => (item === undefined ? [] : [[name, asStored(item)]])));
}

const datesIn = (value: unknown): number =>
  isDate(value) ? 1 : isObject(value) ? Object.values(value).reduce((sum: number, item) => sum + datesIn(item), 0) : 0;

/** What a step observes. Unlike `shown`, it tells a date from its string. */
export function observed(value: unknown): string {
  const dates = datesIn(value);
  return dates === 0 ? shown(value) : `${shown(value)} with ${dates} dates`;
}

/** Equal for values with the same JSON, in any order of fields. */
export function shown(value: unknown): string {
  if (value === undefined) return 'undefined';
  const text = canonical(asJson(value));
  if (text.length <= SHOWN_LENGTH_MAX) return text;
  const hash = new RollingHash();
  hash.value(text);
  return `${text.slice(0, SHOWN_LENGTH_MAX).replace(/\p{Surrogate}/u, '')}... (${text.length} characters, hash ${hash.digest()})`;
}

const THROWS = 'throws ';

/** What an event reports for an error with this code. No JSON begins like it. */
export const thrown = (code: string): string => `${THROWS}${code}`;

/** The code in the result of `thrown`; undefined for a value. */
export const codeIn = (seen: string): string | undefined => (seen.startsWith(THROWS) ? seen.slice(THROWS.length) : undefined);

/** What a step reports that the program has not awaited. */
export const STARTED = 'started';

/** What a step reports whose condition is not met. */
export const SKIPPED = 'skipped';

/** A short name that is equal for values with the same JSON. */
export function digestOf(value: unknown): string {
  const hash = new RollingHash();
  hash.value(JSON.stringify(value));
  return hash.digest();
}
