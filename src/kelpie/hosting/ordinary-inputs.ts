/**
 * Makes `Date`, `Math.random` and `randomUUID` give a repeated operation the values of its earlier run. The replacements call the originals
 * everywhere else. But `Date` is another object afterwards: JavaScript has no other way to change what `new Date()` reads.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import type { Random } from '../../core/ports.js';
import type { Input, InputScope } from '../repeats/input.js';
import type { Json } from '../values/json.js';

type Source = (this: unknown, ...given: unknown[]) => Json;

const current = new AsyncLocalStorage<Input | undefined>();
const replacements = new WeakSet<object>();

function replace<T extends object>(owner: object, name: string, handler: ProxyHandler<T>): T {
  const found = Reflect.get(owner, name) as T;
  if (replacements.has(found)) return found;
  const replacement = new Proxy(found, handler);
  replacements.add(replacement);
  Reflect.set(owner, name, replacement);
  return replacement;
}

/** Inside an operation, `draw` makes the value in place of the original. */
const recording = (source: string, draw?: (random: Random) => Json): ProxyHandler<Source> => ({
  apply(original, receiver, given) {
    const take = (): Json => Reflect.apply(original, receiver, given);
    const input = current.getStore();
    return input === undefined ? take() : input(source, draw ?? take);
  },
});

const fraction = (random: Random): number => (random.int(2 ** 21) * 2 ** 32 + random.int(2 ** 32)) / 2 ** 53;

/** Version 4 of RFC 9562. */
function uuid(random: Random): string {
  const bytes = Buffer.from(random.bytes(16));
  bytes.writeUInt8(0x40 | (bytes.readUInt8(6) & 0x0f), 6);
  bytes.writeUInt8(0x80 | (bytes.readUInt8(8) & 0x3f), 8);
  return bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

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
  replace(Math, 'random', recording('Math.random', fraction));
  replace(globalThis.crypto, 'randomUUID', recording('randomUUID', uuid));
  if (crypto.randomUUID !== replace(crypto, 'randomUUID', recording('randomUUID', uuid))) syncBuiltinESMExports();
  return current;
}
