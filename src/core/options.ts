/** Checks the options that users pass to public functions. A misspelled option would otherwise go unnoticed. */
import { nearest } from './nearest.js';
import { UsageError } from './usage-error.js';

/** The values of the retired option `defaults`. */
export type Defaults = '0.6' | '0.7' | '0.8' | '0.10';

/** Options whose effect is now the only behaviour. They are accepted because recorded descriptions and programs contain them. */
export interface RetiredOptions {
  /** @deprecated It has no effect. */
  readonly defaults?: Defaults;
  /** @deprecated It is always on. */
  readonly strict?: boolean;
  /** @deprecated It is always on. */
  readonly failsOnHandlerAssertion?: boolean;
  /** @deprecated It is always on. */
  readonly retriesAssertions?: boolean;
  /** @deprecated It is always on. */
  readonly hooksInRuns?: boolean;
  /** @deprecated It is always on. */
  readonly ignoresNames?: boolean;
  /** @deprecated It changes nothing. */
  readonly strictCalls?: boolean;
}

const DEFAULTS: readonly unknown[] = ['0.6', '0.7', '0.8', '0.10'] satisfies Defaults[];

/** What to do in place of turning each off. */
const RETIRED: Readonly<Record<keyof RetiredOptions, string>> = {
  defaults: 'there is only one set of defaults',
  strict: 'correct or remove the options that are then reported',
  failsOnHandlerAssertion: 'throw an ordinary Error where a handler is meant to fail a request',
  retriesAssertions: 'assert after sim.eventually what must not be retried',
  hooksInRuns: 'move what must run only once to beforeAll and afterAll',
  ignoresNames: "declare what is harmless with 'rejections', 'looseResponses' or 'bestEffort'",
  strictCalls: 'every operation follows one rule; see "Upgrading" in the changelog',
};

/** Checks that are on unless they are set to false. A scenario without a value of its own takes the config's. */
export const SWITCHES = ['failsOnCrash', 'timeInCallbacks', 'needsPassingRun', 'failsOnCallMismatch', 'expiresResults'] as const;

export type Switches = { readonly [Name in (typeof SWITCHES)[number]]?: boolean };

/** The switches that these options set. */
export const switchesIn = (options: Switches): Switches =>
  Object.fromEntries(SWITCHES.filter((name) => options[name] !== undefined).map((name) => [name, options[name]]));

/** Every option of a type, except the retired ones. The compiler rejects a list that misses one. */
export type OptionNames<Options> = { readonly [Name in Exclude<keyof Options, keyof RetiredOptions>]: true };

type Names = Readonly<Record<string, true>>;

/** The caller of a real node chooses the names of fields. */
const NAME_LENGTH_MAX = 80;

let onRejected: ((message: string) => void) | undefined;

/** A thread has one run at a time, which listens until it ends. */
export function listenForRejectedInput(listener: typeof onRejected): void {
  onRejected = listener;
}

/** Throws UsageError, or the given error. Programs catch the errors of their calls, so it also fails the run that is under way. */
export function rejectInput(message: string, error: Error = new UsageError(message)): never {
  onRejected?.(message);
  throw error;
}

const withoutUnit = (name: string): string => name.replace(/(?:Ms|Micros|Seconds)$/, '');

/** Similar names, or those that start alike: `timeout` for `timeoutMs`. Empty if there are none. */
export function suggestion(wrong: string, names: readonly string[]): string {
  const lower = withoutUnit(wrong).toLowerCase();
  const longer = names.find((name) => name.toLowerCase().startsWith(lower) || lower.startsWith(name.toLowerCase()));
  return nearest(wrong, names) || (longer === undefined ? '' : `'${longer}'`);
}

function noSuchOption(owner: string, field: string, known: Names): string {
  const names = Object.keys(known);
  const wrong = field.slice(0, NAME_LENGTH_MAX).replace(/\p{Cc}/gu, '?');
  const near = suggestion(wrong, names);
  const hint = near === '' ? '.' : `; did you mean ${near}?`;
  return `${owner} has no option '${wrong}'${hint} Its options are ${names.join(', ')}`;
}

/** A value of `undefined` asks for nothing, so its name does not matter. */
const unknownIn = (given: object, known: Names, tolerated: object): readonly string[] =>
  Object.keys(given).filter(
    (name) => !Object.hasOwn(known, name) && !Object.hasOwn(tolerated, name) && Reflect.get(given, name) !== undefined,
  );

/** The message for options that are not an object; undefined if they are one. */
export function wrongShape(owner: string, given: unknown, known: Names): string | undefined {
  if (typeof given === 'object' && given !== null && !Array.isArray(given)) return undefined;
  const kind = given === null || given === undefined ? String(given) : Array.isArray(given) ? 'an array' : `a ${typeof given}`;
  return `${owner} takes its options as an object, not as ${kind}. Its options are ${Object.keys(known).join(', ')}`;
}

/** For options that cannot be left out. Throws UsageError unless they are an object. */
export function checkShape(owner: string, given: unknown, known: Names): void {
  const wrong = wrongShape(owner, given, known);
  if (wrong !== undefined) rejectInput(wrong);
}

/**
 * The message for options that are no object, or for the first one that `owner` does not have.
 * @param tolerated its keys are accepted, but not advertised.
 */
export function wrongOption(owner: string, given: unknown, known: Names, tolerated: object = {}): string | undefined {
  if (given === undefined) return undefined;
  const wrong = wrongShape(owner, given, known);
  if (wrong !== undefined) return wrong;
  const [unknown] = unknownIn(given as object, known, tolerated);
  return unknown === undefined ? undefined : noSuchOption(owner, unknown, known);
}

/** Throws UsageError for what `wrongOption` finds. */
export function checkOptions(owner: string, given: unknown, known: Names, tolerated?: object): void {
  const wrong = wrongOption(owner, given, known, tolerated);
  if (wrong !== undefined) rejectInput(wrong);
}

/** Throws UsageError for a switch that is no boolean, and for a retired option that asks for what is gone. */
export function checkSwitches(owner: string, given: object): void {
  for (const name of SWITCHES) {
    const value: unknown = Reflect.get(given, name);
    if (value !== undefined && typeof value !== 'boolean')
      rejectInput(`${owner}: ${name} must be true or false, not ${JSON.stringify(value)}`);
  }
  const wrong = wrongRetired(owner, given);
  if (wrong !== undefined) rejectInput(wrong);
}

/**
 * The message for the first retired option that asks for what is gone.
 * @param only for a definition that has had only this option, and may use the other names for its own fields.
 */
export function wrongRetired(owner: string, given: object, only?: keyof RetiredOptions): string | undefined {
  for (const [name, remedy] of Object.entries(RETIRED)) {
    if (only !== undefined && name !== only) continue;
    const value: unknown = Reflect.get(given, name);
    if (value === undefined || (name === 'defaults' ? DEFAULTS.includes(value) : Boolean(value))) continue;
    return `${owner}: '${name}: ${JSON.stringify(value)}' is not supported. Remove it; ${remedy}`;
  }
  return undefined;
}

/** `checkOptions` and `checkSwitches`, for the options of a test, a config or a description. */
export function checkTestOptions(owner: string, given: object, known: Names): void {
  checkShape(owner, given, known);
  checkOptions(owner, given, known, RETIRED);
  checkSwitches(owner, given);
}

/**
 * Like `wrongOption`, for a definition that the library hands back. Its author may keep own fields in it and read them through `this`, so a name
 * counts only if it resembles a field that the definition lacks.
 */
export function wrongField(owner: string, given: object, known: Names, tolerated: object = {}): string | undefined {
  const wrong = wrongShape(owner, given, known);
  if (wrong !== undefined) return wrong;
  const absent = Object.keys(known).filter((name) => !(name in given));
  const misspelled = unknownIn(given, known, { ...RETIRED, ...tolerated }).find((name) => resembles(name, absent));
  return misspelled === undefined ? undefined : noSuchOption(owner, misspelled, known);
}

/** Throws UsageError for what `wrongField` finds. */
export function checkFields(owner: string, given: object, known: Names, tolerated?: object): void {
  const wrong = wrongField(owner, given, known, tolerated);
  if (wrong !== undefined) rejectInput(wrong);
}

/** Those of the given options that are among the known ones. */
export const knownOptions = <Options extends object>(given: Options, known: Names): Options =>
  Object.fromEntries(Object.entries(given).filter(([name]) => Object.hasOwn(known, name))) as Options;

/** Also true for a wrong or missing unit: `convergenceMs` for `convergenceMicros`. */
const resembles = (wrong: string, names: readonly string[]): boolean => nearest(withoutUnit(wrong), names.map(withoutUnit)) !== '';
