/// <reference lib="esnext.temporal" />
/**
 * Makes `Date`, `Temporal.Now`, `Math.random`, `randomUUID` and `setTimeout` behave in a repeated operation as in its earlier run. The replacements
 * call the originals everywhere else. But `Date` is another object afterwards: JavaScript has no other way to change what `new Date()` reads.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers';
import timerPromises from 'node:timers/promises';
import type { Random } from '../../core/ports.js';
import type { InputScope, Scope } from '../repeats/input.js';
import { uuid } from '../repeats/seeded-random.js';
import type { Json } from '../values/json.js';
import { sleeping, timing } from './ordinary-timers.js';

type Source = (this: unknown, ...given: unknown[]) => Json;

const current = new AsyncLocalStorage<Scope | undefined>();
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
    const input = current.getStore()?.input;
    return input === undefined ? take() : input(source, draw ?? take);
  },
});

const fraction = (random: Random): number => (random.int(2 ** 21) * 2 ** 32 + random.int(2 ** 32)) / 2 ** 53;

const isOutside = (): boolean => current.getStore()?.input === undefined;

const DATES: ProxyHandler<DateConstructor> = {
  construct: (original, given, subclass) =>
    Reflect.construct(original, given.length > 0 || isOutside() ? given : [original.now()], subclass) as Date,
  apply: (original) => (isOutside() ? original() : new original(original.now()).toString()),
};

const instant = (): Temporal.Instant => Temporal.Instant.fromEpochMilliseconds(Date.now());
const zoned = (zone: Temporal.TimeZoneLike = Temporal.Now.timeZoneId()): Temporal.ZonedDateTime => instant().toZonedDateTimeISO(zone);

type Reading = (zone?: Temporal.TimeZoneLike) => unknown;

/** The members of `Temporal.Now`, as readings of `Date.now()`. */
const READINGS: Readonly<Record<string, Reading>> = {
  instant,
  zonedDateTimeISO: zoned,
  plainDateTimeISO: (zone) => zoned(zone).toPlainDateTime(),
  plainDateISO: (zone) => zoned(zone).toPlainDate(),
  plainTimeISO: (zone) => zoned(zone).toPlainTime(),
};

const reading = (read: Reading): ProxyHandler<Reading> => ({
  apply: (original, receiver, given) => Reflect.apply(isOutside() ? original : read, receiver, given),
});

/** Call it before the code of actors is loaded, which may keep references to these functions. Replaces only what it has not replaced yet. */
export function replaceOrdinaryInputs(): InputScope {
  replace(Date, 'now', recording('Date.now'));
  Reflect.set(Date.prototype, 'constructor', replace(globalThis, 'Date', DATES));
  replace(Math, 'random', recording('Math.random', fraction));
  replace(globalThis.crypto, 'randomUUID', recording('randomUUID', uuid));
  // Node can be built without it.
  if ('Temporal' in globalThis) for (const [name, read] of Object.entries(READINGS)) replace(Temporal.Now, name, reading(read));
  replace(globalThis, 'setTimeout', timing(current));
  const areNew = [
    crypto.randomUUID !== replace(crypto, 'randomUUID', recording('randomUUID', uuid)),
    timers.setTimeout !== (replace(timers, 'setTimeout', timing(current)) as unknown),
    timerPromises.setTimeout !== replace(timerPromises, 'setTimeout', sleeping(current)),
  ];
  if (areNew.includes(true)) syncBuiltinESMExports();
  return current;
}
