/** A global object for a copy of undici. It inherits everything that Node has there, and keeps what the copy assigns. */

/** Getters of Node's global object accept no other receiver. */
const forwarded = Object.fromEntries(
  Object.entries(Object.getOwnPropertyDescriptors(globalThis))
    .filter(([, { get }]) => get !== undefined)
    .map(([key]): [string, PropertyDescriptor] => [
      key,
      {
        get: () => Reflect.get(globalThis, key) as unknown,
        set(this: object, value: unknown) {
          Object.defineProperty(this, key, { value, writable: true, enumerable: true, configurable: true });
        },
        enumerable: true,
        configurable: true,
      },
    ]),
);

const shared = Object.create(globalThis, forwarded) as object;

/** Packages keep what all of their copies share under registered symbols, such as the connections of undici. */
const isShared = (key: symbol): boolean => Symbol.keyFor(key) !== undefined;

export function separateGlobal(properties: Readonly<Record<string, unknown>>): object {
  const own = Object.create(shared) as object;
  for (const key of Object.getOwnPropertySymbols(globalThis).filter(isShared)) {
    Object.defineProperty(own, key, { value: undefined, writable: true, configurable: true });
  }
  for (const [key, value] of Object.entries({ ...properties, global: own, globalThis: own })) {
    Object.defineProperty(own, key, { value, writable: true, enumerable: true, configurable: true });
  }
  return own;
}
