/* oxlint-disable no-restricted-globals -- this file replaces these globals */
/**
 * `Date` and `Temporal.Now` for simulated processes. They show the node's wall clock, and the local time zone is UTC unless the program
 * has set `TZ`, so a run does not depend on the machine. Strict mode refuses everything that reads the clock or the local time zone. The rest of `Date` (an
 * instant given in numbers, UTC getters, ISO texts) is arithmetic and stays allowed.
 */
import { readsClock } from './clock-reads.js';
import { asObject, globalObject, memberOf, type Rule, rules, type Serve } from './gate.js';
import type { Section } from './swap.js';
import { instantOf, offsetMillis, zoneOf as zoneOfProcess, zoneText } from './zones.js';
import type { Ambient, Callable } from '../../core/ambient.js';

const READ_CLOCK = 'use platform.clock.wallMicros()';

/** The clock of a process in whole milliseconds, as `Date` counts. */
export function wallMillis(ambient: Ambient): number {
  readsClock(ambient);
  return Math.floor(ambient.wallMicros() / 1000);
}

type TextRule = 'utc' | 'zoned' | 'unzoned-iso' | 'unzoned';

const ISO_DATE = /^(?:\d{4}|[+-]\d{6})(?:-\d\d(?:-\d\d)?)?$/;
const ISO_DATE_TIME = /^(?:\d{4}|[+-]\d{6})(?:-\d\d(?:-\d\d)?)?T\d\d:\d\d(?::\d\d(?:[.,]\d+)?)?$/;
const ZONE = /(?:^|[\s\d:.])(?:Z|UT|UTC|GMT|[ECMP][SD]T)(?:[+-]\d{1,2}(?::?\d\d)?)?\s*$|(?::\d\d\S*|[ap]m)\s*[+-]\d{1,2}(?::?\d\d)?\s*$/i;

/** How a text names its time zone. By the standard, a date alone is UTC, and a date and time without a zone is local time. */
function zoneOf(text: string): TextRule {
  if (ISO_DATE.test(text)) return 'utc';
  if (ISO_DATE_TIME.test(text)) return 'unzoned-iso';
  // The parser ignores a comment such as "(Coordinated Universal Time)".
  const bare = text.replace(/\([^)]*\)/g, ' ');
  return ZONE.test(bare) || /\b(?:UTC|GMT)\b/i.test(bare) ? 'zoned' : 'unzoned';
}

/** The same text with a zone, so that every machine reads it as UTC. */
function asUtcText(text: string): string {
  switch (zoneOf(text)) {
    case 'utc':
    case 'zoned':
      return text;
    case 'unzoned-iso':
      return `${text}Z`;
    case 'unzoned':
      return `${text} UTC`;
  }
}

const { parse: nodesParse } = Date;
const INVALID = 'Invalid Date';
const UTC_PARTS = /^(\w{3}), (\d\d) (\w{3}) (-?\d+) (\d\d:\d\d:\d\d) GMT$/;

/** A date whose parts in UTC are the local parts of this one. */
const shifted = (ambient: Ambient, date: Date): Date => new Date(date.getTime() + offsetMillis(ambient, date.getTime()));

/** `Date.prototype.toString` and its halves. */
function localText(ambient: Ambient, date: Date, half: 'date' | 'time' | 'both'): string {
  const parts = UTC_PARTS.exec(shifted(ambient, date).toUTCString());
  if (parts === null) return INVALID;
  const [, weekday, day, month, year, time] = parts;
  const dateText = `${weekday} ${month} ${day} ${year}`;
  const timeText = `${time} ${zoneText(ambient, date.getTime())}`;
  return half === 'both' ? `${dateText} ${timeText}` : half === 'date' ? dateText : timeText;
}

/** `Date.parse` in the zone of the process. */
function parsed(ambient: Ambient, text: string): number {
  const millis = Reflect.apply(nodesParse, undefined, [asUtcText(text)]);
  return namesZone(text) ? millis : instantOf(ambient, millis);
}

interface DateStatics {
  UTC(...parts: number[]): number;
}

const constructDate: Serve = ({ ambient, original, args, newTarget }) => {
  const statics = original as unknown as DateStatics;
  if (newTarget === undefined) return localText(ambient, Reflect.construct(original, [wallMillis(ambient)]) as Date, 'both');
  if (args.length === 0) return Reflect.construct(original, [wallMillis(ambient)], newTarget);
  if (args.length === 1) {
    const [value] = args;
    return Reflect.construct(original, [isText(value) ? parsed(ambient, String(value)) : value], newTarget);
  }
  return Reflect.construct(original, [instantOf(ambient, statics.UTC(...(args as number[])))], newTarget);
};

function isText(value: unknown): boolean {
  return typeof value === 'string' || Object.prototype.toString.call(value) === '[object String]';
}

function namesZone(value: unknown): boolean {
  const zone = zoneOf(String(value));
  return zone === 'utc' || zone === 'zoned';
}

const dateNow: Rule = { kind: 'served', api: 'Date.now', remedy: READ_CLOCK, serve: ({ ambient }) => wallMillis(ambient) };

const dateParse: Rule = {
  kind: 'served',
  api: 'Date.parse of a text without a time zone',
  remedy: 'say the zone in the text, such as a final Z',
  passes: ([text]) => namesZone(text),
  serve: ({ ambient, original, receiver, args }) =>
    instantOf(ambient, Reflect.apply(original, receiver, [asUtcText(String(args[0]))]) as number),
};

const dateConstructor: Rule = {
  kind: 'served',
  api: 'Date (the current time, or local time)',
  remedy: `${READ_CLOCK}; for a date in parts new Date(Date.UTC(...)); for a string name its zone, such as a final Z`,
  // An instant given as a number, a date, or a text with a zone is the same on every machine.
  passes: (args, constructs) => constructs && args.length === 1 && (!isText(args[0]) || namesZone(args[0])),
  serve: constructDate,
  carries: { now: dateNow, parse: dateParse },
};

/** A local getter or setter, served by its UTC counterpart. */
function localPart(name: string): Rule {
  const counterpart = name.replace(/^([gs]et)/, '$1UTC');
  return {
    kind: 'served',
    api: `Date.prototype.${name}`,
    remedy: `use ${counterpart}`,
    serve: ({ ambient, receiver, args }) => inLocalTime(ambient, receiver as Date, counterpart, args),
  };
}

/** Calls a getter or setter of UTC on the local time of a date. */
function inLocalTime(ambient: Ambient, date: Date, method: string, args: readonly unknown[]): unknown {
  const isUtc = ambient.settings?.timeZone === undefined;
  const result = Reflect.apply(Reflect.get(Date.prototype, method) as Callable, isUtc ? date : shifted(ambient, date), args);
  return isUtc || method.startsWith('get') ? result : date.setTime(instantOf(ambient, result as number));
}

function localRule(name: string, remedy: string, serve: (ambient: Ambient, date: Date, args: readonly unknown[]) => unknown): Rule {
  return {
    kind: 'served',
    api: `Date.prototype.${name}`,
    remedy,
    serve: ({ ambient, receiver, args }) => serve(ambient, receiver as Date, args),
  };
}

const PARTS = ['FullYear', 'Month', 'Date', 'Hours', 'Minutes', 'Seconds', 'Milliseconds'] as const;

const dateMethods: Record<string, Rule> = {
  ...Object.fromEntries([...PARTS.flatMap((part) => [`get${part}`, `set${part}`]), 'getDay'].map((name) => [name, localPart(name)])),
  getTimezoneOffset: localRule('getTimezoneOffset', 'use UTC, whose offset is 0', (ambient, date) =>
    Math.trunc((date.getTime() - shifted(ambient, date).getTime()) / 60_000),
  ),
  getYear: localRule('getYear', 'use getUTCFullYear', (ambient, date) => shifted(ambient, date).getUTCFullYear() - 1900),
  setYear: localRule('setYear', 'use setUTCFullYear', (ambient, date, [year]) => {
    const whole = Math.trunc(Number(year));
    return inLocalTime(ambient, date, 'setUTCFullYear', [whole >= 0 && whole <= 99 ? 1900 + whole : whole]);
  }),
  toString: localRule('toString', 'use toISOString', (ambient, date) => localText(ambient, date, 'both')),
  toDateString: localRule('toDateString', 'use toISOString', (ambient, date) => localText(ambient, date, 'date')),
  toTimeString: localRule('toTimeString', 'use toISOString', (ambient, date) => localText(ambient, date, 'time')),
  constructor: dateConstructor,
};

function temporalRule(
  name: string,
  make: (zoned: (zone: unknown) => Temporal.ZonedDateTime, zone: unknown, ambient: Ambient) => unknown,
): Rule {
  return {
    kind: 'served',
    api: `Temporal.Now.${name}`,
    remedy: READ_CLOCK,
    serve: ({ ambient, args }) => {
      const zoned = (zone: unknown): Temporal.ZonedDateTime => instant(ambient).toZonedDateTimeISO(zone as string);
      return make(zoned, args[0] ?? zoneOfProcess(ambient), ambient);
    },
  };
}

function instant(ambient: Ambient): Temporal.Instant {
  readsClock(ambient);
  return Temporal.Instant.fromEpochNanoseconds(BigInt(ambient.wallMicros()) * 1000n);
}

const temporalNow: Record<string, Rule> = {
  instant: temporalRule('instant', (_zoned, _zone, ambient) => instant(ambient)),
  timeZoneId: temporalRule('timeZoneId', (_zoned, _zone, ambient) => zoneOfProcess(ambient)),
  zonedDateTimeISO: temporalRule('zonedDateTimeISO', (zoned, zone) => zoned(zone)),
  plainDateTimeISO: temporalRule('plainDateTimeISO', (zoned, zone) => zoned(zone).toPlainDateTime()),
  plainDateISO: temporalRule('plainDateISO', (zoned, zone) => zoned(zone).toPlainDate()),
  plainTimeISO: temporalRule('plainTimeISO', (zoned, zone) => zoned(zone).toPlainTime()),
};

export const dateSections: readonly Section[] = [
  // The static functions of the real constructor come first, for code that still has a reference to it.
  rules('Date', () => globalObject('Date'), { now: dateNow, parse: dateParse }),
  rules('Date.prototype', () => Date.prototype, dateMethods),
  rules('Temporal.Now', () => asObject(memberOf(globalObject('Temporal'), 'Now')), temporalNow),
  rules('globalThis', () => globalThis, { Date: dateConstructor }),
];
