/**
 * Upgrades take parsed JSON of any release and return today's form, for a schema to check. So they leave what is not as they expect, and never throw.
 */
import { isObject } from '../../src/core/values.js';

export type Fields = Readonly<Record<string, unknown>>;

/** None for anything but an object. */
export const fieldsOf = (value: unknown): Fields => (isFields(value) ? value : {});

const isFields = (value: unknown): value is Fields => isObject(value) && !Array.isArray(value);

/** An upgrade of objects. */
export const ofObject =
  (upgrade: (stored: Fields) => Fields) =>
  (stored: unknown): unknown =>
    isFields(stored) ? upgrade(stored) : stored;

/** An upgrade of each object in a list. */
export const ofEach =
  (upgrade: (stored: Fields) => Fields) =>
  (stored: unknown): unknown =>
    Array.isArray(stored) ? stored.map(ofObject(upgrade)) : stored;

/** Upgrades those of the named fields that it has. All keep their order, since digests depend on it. */
export const upgrading = (stored: Fields, upgrades: Readonly<Record<string, (value: unknown) => unknown>>): Fields =>
  Object.fromEntries(
    Object.entries(stored).map(([name, value]) => [name, Object.hasOwn(upgrades, name) ? upgrades[name]?.(value) : value]),
  );

export const without = (stored: Fields, ...names: readonly string[]): Fields =>
  Object.fromEntries(Object.entries(stored).filter(([name]) => !names.includes(name)));

/** The 7 of 0.7.0, from an `origin`. Files have had one since 0.6.0, and those without count as 0. */
export function releaseOf(origin: unknown): number {
  const { version } = fieldsOf(origin);
  const [major = 0, minor = 0] = typeof version === 'string' ? version.split('.').map(Number) : [];
  return major > 0 ? Number.POSITIVE_INFINITY : minor;
}
