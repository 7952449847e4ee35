/** The error that a journal keeps for the repeats of a call. Code decides by the fields of its `cause`, so those are kept too. */
import { KelpieError } from '../values/errors.js';
import type { JournalEntry } from './journal-entries.js';

/** The error of an SDK may reach everything in the process. Its deepest levels are dropped until it fits. */
const LEVELS_MAX = 6;
const CAUSE_LENGTH_MAX = 20_000;
const STRING_LENGTH_MAX = 5_000;
const CLASSES = [TypeError, RangeError, SyntaxError];

export function storedError(error: KelpieError): Pick<JournalEntry, 'error' | 'cause'> {
  for (let levels = LEVELS_MAX; levels > 0 && error.cause !== undefined; levels--) {
    try {
      const cause = JSON.stringify(dataOf(error.cause, levels, []));
      if (cause.length <= CAUSE_LENGTH_MAX) return { error: error.toData(), cause };
    } catch {
      // A getter has thrown, or a value is no JSON.
    }
  }
  return { error: error.toData() };
}

/** Undefined if the entry has no error. */
export function repeatedError({ error, cause }: Pick<JournalEntry, 'error' | 'cause'>): KelpieError | undefined {
  const repeated = error && KelpieError.fromData({ ...error, stored: true });
  if (repeated === undefined || cause === undefined) return repeated;
  return Object.defineProperty(repeated, 'cause', { value: JSON.parse(cause, revived), writable: true, configurable: true });
}

/** Leaves out cycles, and the instances of classes inside an error, such as its socket. */
function dataOf(value: unknown, levels: number, outer: readonly object[]): unknown {
  if (typeof value === 'string') return value.slice(0, STRING_LENGTH_MAX);
  if (typeof value !== 'object' || value === null) return typeof value === 'bigint' ? undefined : value;
  if (levels === 0 || outer.includes(value)) return undefined;
  const inner = (item: unknown): unknown => dataOf(item, levels - 1, [...outer, value]);
  if (Array.isArray(value)) return value.map(inner);
  const isError = value instanceof Error;
  if (!isError && outer.length > 0 && Object.getPrototypeOf(value) !== Object.prototype) return undefined;
  const names = [...Object.keys(value), ...(isError ? ['name', 'message', 'code', 'cause', 'errors'] : [])];
  return { ...Object.fromEntries(names.map((name) => [name, inner(Reflect.get(value, name))])), ...(isError && { $error: true }) };
}

function revived(_: string, value: unknown): unknown {
  const { $error, ...fields } = Object(value) as Readonly<Record<string, unknown>>;
  return $error === true ? Object.assign(new (CLASSES.find(({ name }) => name === fields['name']) ?? Error)(), fields) : value;
}
