/**
 * Makes `Date`, `Math.random` and `randomUUID` give a repeated operation the values of its earlier run. The replacements call the originals
 * everywhere else, so other code in the process sees no change.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import type { Input, InputScope } from '../repeats/input.js';
import type { Json } from '../values/json.js';

type Source = (this: unknown, ...given: unknown[]) => Json;

const current = new AsyncLocalStorage<Input | undefined>();
const replacements = new WeakSet<object>();

/** `take` runs outside of the operation, since one original may call another. */
function recorded<T extends Json>(source: string, take: () => T): T {
  const input = current.getStore();
  return input === undefined ? take() : input(source, () => current.run(undefined, take));
}

function replace<T extends object>(owner: object, name: string, handler: ProxyHandler<T>): T {
  const found = Reflect.get(owner, name) as T;
  if (replacements.has(found)) return found;
  const replacement = new Proxy(found, handler);
  replacements.add(replacement);
  Reflect.set(owner, name, replacement);
  return replacement;
}

const recording = (source: string): ProxyHandler<Source> => ({
  apply: (original, receiver, given) => recorded(source, () => Reflect.apply(original, receiver, given)),
});

const isOutside = (): boolean => current.getStore() === undefined;

const DATES: ProxyHandler<DateConstructor> = {
  construct: (original, given, subclass) =>
    Reflect.construct(original, given.length > 0 || isOutside() ? given : [original.now()], subclass) as Date,
  apply: (original) => (isOutside() ? original() : new original(original.now()).toString()),
};

/** Call it before the code of actors is loaded, which may keep references to these functions. Replaces only what it has not replaced yet. */
export function replaceOrdinaryInputs(): InputScope {
  replace(Date, 'now', recording('Date.now'));
  Reflect.set(Date.prototype, 'constructor', replace(globalThis, 'Date', DATES));
  replace(Math, 'random', recording('Math.random'));
  replace(globalThis.crypto, 'randomUUID', recording('randomUUID'));
  if (crypto.randomUUID !== replace(crypto, 'randomUUID', recording('randomUUID'))) syncBuiltinESMExports();
  return current;
}
