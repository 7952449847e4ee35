/** A copy of what an assertion has compared. Cleanups and later runs may change the original before a report prints it. */
import { withoutSecrets } from '../../core/secrets/known-secrets.js';

/** Deeper values stay shared with the original. */
const DEPTH_MAX = 50;

/** A copy would lack the private fields that the methods of other objects need. */
function isData(value: object): boolean {
  const hasBehaviour = ['toJSON', 'asymmetricMatch'].some((name) => typeof Reflect.get(value, name) === 'function');
  return Array.isArray(value) || (Object.prototype.toString.call(value) === '[object Object]' && !hasBehaviour);
}

/** Credentials in its strings are masked. */
export function frozenValue(value: unknown, copies = new Map<object, unknown>(), depth = 0): unknown {
  if (typeof value === 'string') return withoutSecrets(value);
  if (typeof value !== 'object' || value === null || depth > DEPTH_MAX) return value;
  if (copies.has(value)) return copies.get(value);
  const inner = (one: unknown): unknown => frozenValue(one, copies, depth + 1);
  if (Buffer.isBuffer(value)) return Buffer.from(value);
  if (value instanceof Map) {
    const map = new Map<unknown, unknown>();
    copies.set(value, map);
    for (const [key, item] of value) map.set(inner(key), inner(item));
    return map;
  }
  if (value instanceof Set) {
    const set = new Set<unknown>();
    copies.set(value, set);
    for (const item of value) set.add(inner(item));
    return set;
  }
  if (!isData(value)) return value;
  const copy = (Array.isArray(value) ? [] : Object.create(Object.getPrototypeOf(value) as object | null)) as object;
  copies.set(value, copy);
  for (const key of Reflect.ownKeys(value)) {
    const descriptor = Object.getOwnPropertyDescriptor(value, key) ?? {};
    Object.defineProperty(copy, key, 'value' in descriptor ? { ...descriptor, value: inner(descriptor.value) } : descriptor);
  }
  return copy;
}
