/** Checks the options that users pass to public functions. A misspelled option would otherwise go unnoticed. */
import { nearest } from './nearest.js';
import { UsageError } from './usage-error.js';

/** Checks that are on unless they are set to false. A scenario without a value of its own takes the config's. */
export const SWITCHES = ['failsOnCrash', 'timeInCallbacks', 'needsPassingRun', 'failsOnCallMismatch', 'expiresResults'] as const;

export type Switches = { readonly [Name in (typeof SWITCHES)[number]]?: boolean };

/** The switches that these options set. */
export const switchesIn = (options: Switches): Switches =>
  Object.fromEntries(SWITCHES.filter((name) => options[name] !== undefined).map((name) => [name, options[name]]));

/** Every option of a type. The compiler rejects a list that misses one. */
export type OptionNames<Options> = { readonly [Name in keyof Options]-?: true };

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

/** Throws UsageError for a switch that is no boolean. */
export function checkSwitches(owner: string, given: object): void {
  for (const name of SWITCHES) {
    const value: unknown = Reflect.get(given, name);
    if (value !== undefined && typeof value !== 'boolean')
      rejectInput(`${owner}: ${name} must be true or false, not ${JSON.stringify(value)}`);
  }
}

/** `checkOptions` and `checkSwitches`, for the options of a test, a config or a description. */
export function checkTestOptions(owner: string, given: object, known: Names, tolerated?: object): void {
  checkShape(owner, given, known);
  checkOptions(owner, given, known, tolerated);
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
  const misspelled = unknownIn(given, known, tolerated).find((name) => resembles(name, absent));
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
