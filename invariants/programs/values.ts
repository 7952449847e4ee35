/** The values of actor programs, and the text by which events report and compare them. */
import { canonical, RollingHash } from '../../src/core/trace.js';
import { isObject } from '../../src/core/values.js';
import type { Value } from './program.js';

/** Longer text is cut, and ends with its length and hash. */
const SHOWN_LENGTH_MAX = 240;

const SPECIAL: Readonly<Record<string, () => unknown>> = {
  undefined: () => undefined,
  // As a `Date` has, which pure code cannot make.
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
