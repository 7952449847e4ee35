/**
 * The `globalThis` of one process. Bare names are looked up in the thread's global object, so what the program assigns goes there, as a patch of
 * this process. Symbols have no bare name and stay here: under them, packages keep what all of their copies share.
 */
import type { Patches } from './patches.js';

type Binding = (own: object) => void;

export interface OwnGlobal {
  readonly object: object;
  /** Calls a module's function that sets its variables: now, and whenever the program replaces one of the properties. */
  readonly bind: (binding: Binding) => void;
}

/** @param properties which the modules of the process also get as variables */
export function ownGlobal(properties: Readonly<Record<string, unknown>>, patches: Patches): OwnGlobal {
  const own: Record<PropertyKey, unknown> = { ...properties };
  const bindings: Binding[] = [];
  const changed = (key: string | symbol, isDone: boolean): boolean => {
    if (Object.hasOwn(properties, key)) for (const binding of bindings) binding(own);
    return isDone;
  };
  const isOwn = (key: string | symbol): boolean =>
    Object.hasOwn(own, key) || (typeof key === 'symbol' && (Symbol.keyFor(key) !== undefined || !(key in globalThis)));
  const holder = (key: string | symbol): object => (isOwn(key) ? own : globalThis);
  const describe = (key: string | symbol): PropertyDescriptor | undefined => {
    const descriptor = Reflect.getOwnPropertyDescriptor(holder(key), key);
    // A proxy may report a fixed property only if its target has it.
    return descriptor === undefined || isOwn(key) ? descriptor : { ...descriptor, configurable: true };
  };
  const define = (key: string | symbol, given: PropertyDescriptor): boolean => {
    const isShared = typeof key === 'string' && !Object.hasOwn(properties, key) && key !== 'global' && key !== 'globalThis';
    if (isShared) patches.set(globalThis, key, { ...given, configurable: true });
    return isShared && given.configurable !== false ? true : changed(key, Reflect.defineProperty(own, key, given));
  };
  const global: object = new Proxy(own, {
    // Getters of Node's global object accept no other receiver.
    get: (_own, key) => Reflect.get(holder(key), key) as unknown,
    set: (_own, key, value: unknown) =>
      isOwn(key)
        ? changed(key, Reflect.set(own, key, value))
        : define(key, { value, writable: true, enumerable: describe(key)?.enumerable ?? true, configurable: true }),
    has: (_own, key) => key in holder(key),
    ownKeys: () => [...new Set([...Object.getOwnPropertyNames(globalThis), ...Reflect.ownKeys(own)])],
    getOwnPropertyDescriptor: (_own, key) => describe(key),
    defineProperty: (_own, key, given) => define(key, given),
    deleteProperty: (_own, key) => {
      if (isOwn(key)) return Reflect.deleteProperty(own, key);
      if (typeof key === 'string') patches.set(globalThis, key, undefined);
      return true;
    },
  });
  Object.assign(own, { global, globalThis: global });
  const bind = (binding: Binding): void => {
    bindings.push(binding);
    binding(own);
  };
  return { object: global, bind };
}
