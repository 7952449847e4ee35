/* oxlint-disable no-restricted-globals -- this file replaces these globals */
/**
 * Calls that use the machine's language or time zone by default. Simulated processes have their own locale and zone, so a run does not depend on the
 * machine. Strict mode refuses such a default. It allows a call that names its locale and, for dates, its zone. The output for a named
 * locale still depends on the ICU data of the Node version.
 */
import { asObject, globalObject, isAdopting, memberOf, type Rule, rules, type Serve, standIn } from './gate.js';
import { wallMillis } from './dates.js';
import type { Section } from './swap.js';
import { localeOf, zoneOf } from './zones.js';
import type { Call, Callable } from '../../core/ambient.js';

const NAME_LOCALE = 'name the locale, or compare and print by code units';
const NAME_LOCALE_AND_ZONE = 'name the locale and the timeZone, or use toISOString';

interface ZoneOptions {
  readonly timeZone?: unknown;
}

function zoneIn(options: unknown): unknown {
  return typeof options === 'object' && options !== null ? (options as ZoneOptions).timeZone : undefined;
}

/** The options with a zone. The original options are the prototype, so their getters work too. */
function withZone(options: unknown, zone: string): unknown {
  if (zoneIn(options) !== undefined) return options;
  const base = typeof options === 'object' && options !== null ? options : null;
  return Object.create(base, { timeZone: { value: zone, enumerable: true } });
}

const KNOWN_TAGS_MAX = 1_000;
/** A sort asks for each comparison. */
const knownTags = new Map<string, boolean>();

function hasData(locales: unknown): boolean {
  try {
    return Intl.NumberFormat.supportedLocalesOf(locales as string).length > 0;
  } catch {
    // The original throws its own error.
    return true;
  }
}

/** An empty list also selects the default, and so does a name without data, such as the common `'default'`. */
function isNamed(locales: unknown): boolean {
  if (typeof locales !== 'string') return locales !== undefined && hasData(locales);
  const known = knownTags.get(locales) ?? hasData(locales);
  if (knownTags.size < KNOWN_TAGS_MAX) knownTags.set(locales, known);
  return known;
}

/** Strict mode refuses only a missing argument. */
const passesAsLocale = (locales: unknown): boolean => (isAdopting() ? isNamed(locales) : locales !== undefined);

function invoke({ original, receiver, newTarget }: Call, args: readonly unknown[]): unknown {
  return newTarget === undefined ? Reflect.apply(original, receiver, args) : Reflect.construct(original, args, newTarget);
}

/** A function whose argument `at` is the locale. */
function localeAt(at: number, api: string): Rule {
  return {
    kind: 'served',
    api: `${api} without a locale`,
    remedy: NAME_LOCALE,
    passes: (args) => passesAsLocale(args[at]),
    serve: (call) => {
      const args = [...call.args];
      while (args.length < at) args.push(undefined);
      args[at] = localeOf(call.ambient);
      return invoke(call, args);
    },
  };
}

const serveZoned: Serve = (call) => {
  const [locales, options, ...rest] = call.args;
  return invoke(call, [isNamed(locales) ? locales : localeOf(call.ambient), withZone(options, zoneOf(call.ambient)), ...rest]);
};

function zoned(api: string): Rule {
  return {
    kind: 'served',
    api: `${api} without a locale and a timeZone`,
    remedy: NAME_LOCALE_AND_ZONE,
    passes: ([locales, options]) => passesAsLocale(locales) && zoneIn(options) !== undefined,
    serve: serveZoned,
  };
}

const FORMATTERS = ['Collator', 'DurationFormat', 'ListFormat', 'NumberFormat', 'PluralRules', 'RelativeTimeFormat', 'Segmenter'] as const;

const intl: Record<string, Rule> = {
  ...Object.fromEntries(FORMATTERS.map((name) => [name, localeAt(0, `Intl.${name}`)])),
  DateTimeFormat: zoned('Intl.DateTimeFormat'),
  DisplayNames: { ...localeAt(0, 'Intl.DisplayNames'), passes: ([locales]) => !isAdopting() || isNamed(locales) },
};

/** Formats the current time if it gets no date. */
function formatsNow(api: string): Rule {
  return {
    kind: 'served',
    api: `${api} without a date`,
    remedy: 'give it a date made of platform.clock.wallMicros()',
    passes: ([date]) => date !== undefined,
    serve: ({ ambient, original, receiver }) => Reflect.apply(original, receiver, [wallMillis(ambient)]),
  };
}

const formatNow = formatsNow('Intl.DateTimeFormat.prototype.format');

const intlDateTimeFormat: Record<string, Rule> = {
  formatToParts: formatsNow('Intl.DateTimeFormat.prototype.formatToParts'),
  format: {
    kind: 'allowed',
    reads: true,
    api: formatNow.api,
    remedy: formatNow.remedy,
    serve: ({ original, receiver }) => {
      // The standard demands the same function for the same formatter. `standIn` returns one stand-in for each original.
      return standIn(Reflect.apply(original, receiver, []) as Callable, formatNow);
    },
  },
};

/** These have their own zone, or none. */
const TEMPORAL_UNZONED = [
  'ZonedDateTime',
  'PlainDate',
  'PlainDateTime',
  'PlainTime',
  'PlainYearMonth',
  'PlainMonthDay',
  'Duration',
] as const;

const temporalText = (name: string, rule: (api: string) => Rule): Section =>
  rules(`Temporal.${name}.prototype`, () => asObject(memberOf(memberOf(globalObject('Temporal'), name), 'prototype')), {
    toLocaleString: rule(`Temporal.${name}.prototype.toLocaleString`),
  });

export const localeSections: readonly Section[] = [
  rules('Intl', () => Intl, intl),
  rules('Intl.DateTimeFormat.prototype', () => Intl.DateTimeFormat.prototype, intlDateTimeFormat),
  rules('Date.prototype', () => Date.prototype, {
    toLocaleString: zoned('Date.prototype.toLocaleString'),
    toLocaleDateString: zoned('Date.prototype.toLocaleDateString'),
    toLocaleTimeString: zoned('Date.prototype.toLocaleTimeString'),
  }),
  temporalText('Instant', zoned),
  ...TEMPORAL_UNZONED.map((name) => temporalText(name, (api) => localeAt(0, api))),
  rules('Number.prototype', () => Number.prototype, { toLocaleString: localeAt(0, 'Number.prototype.toLocaleString') }),
  rules('BigInt.prototype', () => BigInt.prototype, { toLocaleString: localeAt(0, 'BigInt.prototype.toLocaleString') }),
  rules('String.prototype', () => String.prototype, {
    localeCompare: localeAt(1, 'String.prototype.localeCompare'),
    toLocaleLowerCase: localeAt(0, 'String.prototype.toLocaleLowerCase'),
    toLocaleUpperCase: localeAt(0, 'String.prototype.toLocaleUpperCase'),
  }),
];
