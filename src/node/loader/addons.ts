/**
 * Native addons that only compute. Native code passes the guard by, so only packages that are known or named are loaded. The thread loads each
 * once, and their work in Node's thread pool takes a simulated time that the seed varies.
 */
import { createRequire } from 'node:module';
import type { Ambient, Callable } from '../../core/ambient.js';
import { loading, unguarded } from '../../sim/guard/gate.js';
import { hashCall, keepHash, knownHash } from '../../sim/guard/known-hashes.js';
import { throughPool } from '../../sim/guard/pool.js';

/** They take their salt from `node:crypto`, and so from the seed. */
const PURE_ADDONS: readonly string[] = ['argon2', 'bcrypt'];

/** Many addons come in one package for each platform, such as `name-linux-x64`. */
export const withoutPlatform = (name: string): string => name.replace(/-(?:linux|darwin|win32)\w*-.*$/, '');

/** Users name the package that they import: `sharp` for `@img/sharp-linux-x64`, `oxc-parser` for `@oxc-parser/binding-linux-x64-gnu`. */
export function isAddonOf(name: string, imported: string): boolean {
  const owner = withoutPlatform(name);
  const parts = owner === name ? [] : owner.replace(/^@/, '').split('/');
  return [name, owner, ...parts].includes(imported);
}

export const isAllowedAddon = (name: string, allowed: readonly string[]): boolean =>
  PURE_ADDONS.includes(withoutPlatform(name)) || allowed.some((one) => isAddonOf(name, one));

/** About the time of a password hash with the usual settings. */
const WORK_MICROS = 50_000;

const require = createRequire(import.meta.url);

function inSimulatedTime(native: Callable, inRealTime: NonNullable<Ambient['inRealTime']>): Callable {
  return function (...args) {
    const callback = args.at(-1);
    if (typeof callback === 'function') {
      // Started at once, so that wrong arguments throw here.
      let done: (results: unknown[]) => void;
      const results = new Promise<unknown[]>((resolve) => (done = resolve));
      const returned = unguarded(() => native.call(this, ...args.slice(0, -1), (...all: unknown[]) => done(all)));
      void inRealTime(() => results).then((all) => Reflect.apply(callback, undefined, all) as unknown);
      return returned;
    }
    const result = loading(() => native.apply(this, args));
    return result instanceof Promise ? inRealTime(() => result) : result;
  };
}

/** For the functions of bcrypt, which return their result or pass it to a callback. */
function withKnownHashes(native: Callable, name: string): Callable {
  return function (...args) {
    const callback = args.at(-1);
    const inputs = typeof callback === 'function' ? args.slice(0, -1) : args;
    const call = hashCall(name, inputs);
    const known = knownHash(call);
    if (typeof callback !== 'function') return known ?? keepHash(call, native.apply(this, args));
    const done = (error: unknown, hash: unknown): void =>
      void Reflect.apply(callback, undefined, [error, error ? hash : keepHash(call, hash)]);
    return known === undefined ? native.call(this, ...inputs, done) : done(undefined, known);
  };
}

/** @param owner the name of its package */
export function loadAddon(real: string, owner: string, ambient: Ambient): unknown {
  const { inRealTime } = ambient;
  const exports = loading(() => require(real) as unknown);
  if (typeof exports !== 'object' || exports === null || inRealTime === undefined) return exports;
  return Object.fromEntries(
    Object.getOwnPropertyNames(exports).map((name) => {
      const value: unknown = Reflect.get(exports, name);
      const isFunction = typeof value === 'function' && !/^[A-Z]/.test(name);
      if (!isFunction) return [name, value];
      const native = owner === 'bcrypt' ? withKnownHashes(value as Callable, `${real} ${name}`) : (value as Callable);
      return [name, inSimulatedTime(native, (work) => throughPool(ambient, WORK_MICROS, inRealTime(work)))];
    }),
  );
}
