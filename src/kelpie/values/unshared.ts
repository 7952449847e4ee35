/** V8 makes a part of a text from this length on a view, which keeps the whole text in memory. */
const VIEW_LENGTH_MIN = 13;

const isCopied = (value: unknown): boolean =>
  typeof value === 'string' ? value.length >= VIEW_LENGTH_MIN : typeof value === 'object' && value !== null;

/**
 * A copy that shares no plain object or array with the value. Constants and the defaults of schemas are the same objects for all actors of a
 * process. Anything else, such as a `Date`, stays as it is, and is judged when it is stored.
 */
export function unshared<T>(value: T): T {
  if (!isCopied(value)) return value;
  if (typeof value === 'string') return ` ${value}`.slice(1) as T;
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === Array.prototype) {
    const items = [...(value as readonly unknown[])];
    for (let at = 0; at < items.length; at++) items[at] = unshared(items[at]);
    return items as T;
  }
  if (prototype !== Object.prototype && prototype !== null) return value;
  const copy = { ...value } as Record<string, unknown>;
  // What such an object does not store may have cycles.
  if (typeof copy['toJSON'] === 'function') return copy as T;
  // V8 reads the fields of this kind of loop without a lookup.
  for (const name in copy) if (isCopied(copy[name]) && Object.hasOwn(copy, name)) copy[name] = unshared(copy[name]);
  return (prototype === null ? Object.setPrototypeOf(copy, null) : copy) as T;
}
