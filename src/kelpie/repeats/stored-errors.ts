/**
 * The error that a journal keeps for the repeats of a call. Code decides by the simple fields of its `cause`, such as `code` and `status`, so those
 * are kept too. Objects inside it are not: the errors of HTTP clients carry their requests, with all credentials.
 */
import { credentialsIn } from '../../core/secrets/named-values.js';
import { withoutQuotedCredentials } from '../../core/quoted-credentials.js';
import { KelpieError } from '../values/errors.js';
import type { JournalEntry } from './journal-entries.js';

/** Of causes. The deepest are dropped until the error fits. */
const LEVELS_MAX = 6;
const CAUSE_LENGTH_MAX = 20_000;
const STRING_LENGTH_MAX = 5_000;
const CLASSES = [TypeError, RangeError, SyntaxError];

type Mask = (text: string) => string;

export function storedError(error: KelpieError, withoutCredentials: Mask): Pick<JournalEntry, 'error' | 'cause'> {
  for (let levels = LEVELS_MAX; levels > 0 && error.cause !== undefined; levels--) {
    try {
      const cause = JSON.stringify(dataOf(error.cause, levels, withoutCredentials));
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

function simpleValue(value: unknown, mask: Mask): unknown {
  if (typeof value === 'string') return mask(withoutQuotedCredentials(value)).slice(0, STRING_LENGTH_MAX);
  return value === null || typeof value === 'number' || typeof value === 'boolean' ? value : undefined;
}

function dataOf(thrown: unknown, levels: number, mask: Mask): unknown {
  if (typeof thrown !== 'object' || thrown === null) return simpleValue(thrown, mask);
  if (levels === 0) return undefined;
  const isError = thrown instanceof Error;
  const fieldOf = (name: string): unknown => {
    const value: unknown = Reflect.get(thrown, name);
    if (name === 'cause') return dataOf(value, levels - 1, mask);
    if (name === 'errors' && Array.isArray(value)) return value.map((one) => dataOf(one, levels - 1, mask));
    const simple = simpleValue(value, mask);
    return name !== 'message' && typeof simple === 'string' && credentialsIn(name, simple).length > 0 ? undefined : simple;
  };
  const names = [...Object.keys(thrown), ...(isError ? ['name', 'message', 'code', 'cause', 'errors'] : [])];
  return { ...Object.fromEntries(names.map((name) => [name, fieldOf(name)])), ...(isError && { $error: true }) };
}

function revived(_: string, value: unknown): unknown {
  const { $error, ...fields } = Object(value) as Readonly<Record<string, unknown>>;
  return $error === true ? Object.assign(new (CLASSES.find(({ name }) => name === fields['name']) ?? Error)(), fields) : value;
}
