import { dateOf, isDate } from '../../core/dates.js';
import { isPlainObject } from './stored-values.js';

/** V8 makes a part of a text from this length on a view, which keeps the whole text in memory. */
const VIEW_LENGTH_MIN = 13;

const isCopied = (value: unknown): boolean =>
  typeof value === 'string' ? value.length >= VIEW_LENGTH_MIN : value === 0 || (typeof value === 'object' && value !== null);

/**
 * A copy that shares no plain object, array or date with the value. Constants and the defaults of schemas are the same objects for all actors of a
 * process. The copy is what a reload would give: it has no field that is undefined, no -0, and no object without a prototype. Anything else stays
 * as it is, and is judged when it is stored.
 */
export function unshared<T>(value: T): T {
  if (!isCopied(value)) return value;
  if (typeof value === 'string') return ` ${value}`.slice(1) as T;
  if (value === 0) return 0 as T;
  if (Array.isArray(value)) {
    const items = [...(value as readonly unknown[])];
    for (let at = 0; at < items.length; at++) items[at] = unshared(items[at]);
    return items as T;
  }
  if (!isPlainObject(value)) return isDate(value) ? (dateOf(value.getTime()) as T) : value;
  const copy: Record<string, unknown> = { ...value };
  // What such an object does not store may have cycles.
  if (typeof copy['toJSON'] === 'function') return copy as T;
  // V8 reads the fields of this kind of loop without a lookup.
  for (const name in copy) {
    if (copy[name] === undefined) Reflect.deleteProperty(copy, name);
    else if (isCopied(copy[name]) && Object.hasOwn(copy, name)) copy[name] = unshared(copy[name]);
  }
  return copy as T;
}
