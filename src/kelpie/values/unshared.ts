/** V8 makes a part of a text from this length on a view, which keeps the whole text in memory. */
const VIEW_LENGTH_MIN = 13;

/**
 * A copy that shares no plain object or array with the value. Constants and the defaults of schemas are the same objects for all actors of a
 * process. Anything else, such as a `Date`, stays as it is, and is judged when it is stored.
 */
export function unshared<T>(value: T): T {
  if (typeof value === 'string' && value.length >= VIEW_LENGTH_MIN) return ` ${value}`.slice(1) as T;
  if (typeof value !== 'object' || value === null) return value;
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
  for (const name of Object.keys(copy)) copy[name] = unshared(copy[name]);
  return (prototype === null ? Object.setPrototypeOf(copy, null) : copy) as T;
}
