/** Checks and conversions of single values, for every layer. */

export const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

/** The message of an error, or any other thrown value as a string. */
export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

/** `fetch` keeps the reason in the cause. */
export const messageWithCause = (error: unknown): string =>
  `${messageOf(error)}${error instanceof Error && error.cause !== undefined ? ` (${messageOf(error.cause)})` : ''}`;

/** Marks the end of a string that was longer. */
export const cut = (text: string, length: number): string => (text.length <= length ? text : `${text.slice(0, length)}...`);

/** 32 bits as eight digits. */
export const hex = (word: number): string => (word >>> 0).toString(16).padStart(8, '0');

/** A copy of plain data in which every string is changed, including the names of fields. */
export function mapStrings<T>(value: T, change: (text: string) => string): T {
  if (typeof value === 'string') return change(value) as T;
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((item: unknown) => mapStrings(item, change)) as T;
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [change(name), mapStrings(one, change)])) as T;
}
