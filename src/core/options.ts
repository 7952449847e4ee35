/** Checks the names of the options that users pass to public functions. A misspelled option would otherwise go unnoticed. */
import { nearest } from './nearest.js';
import { UsageError } from './usage-error.js';
import { type Ignored, ignoredField, reportIgnored } from './ignored-input.js';

/** Every option of a type. The compiler rejects a list that misses one. */
export type OptionNames<Options> = { readonly [Name in keyof Required<Options>]: true };

type Names = Readonly<Record<string, true>>;

/** A program may pass on any object that it has received, so the work and the output for one are bounded. */
const FIELDS_MAX = 20;
const NAME_LENGTH_MAX = 80;

const withoutUnit = (name: string): string => name.replace(/(?:Ms|Micros|Seconds)$/, '');

/** Similar names, or those that start alike: `timeout` for `timeoutMs`. Empty if there are none. */
export function suggestion(wrong: string, names: readonly string[]): string {
  const lower = withoutUnit(wrong).toLowerCase();
  const longer = names.find((name) => name.toLowerCase().startsWith(lower) || lower.startsWith(name.toLowerCase()));
  return nearest(wrong, names) || (longer === undefined ? '' : `'${longer}'`);
}

function noSuchOption(owner: string, field: string, known: Names): Ignored {
  const names = Object.keys(known);
  const wrong = field.slice(0, NAME_LENGTH_MAX).replace(/\p{Cc}/gu, '?');
  const near = suggestion(wrong, names);
  const hint = near === '' ? '.' : `; did you mean ${near}?`;
  return ignoredField(owner, wrong, `${owner} has no option '${wrong}'${hint} It has no effect. Its options are ${names.join(', ')}`);
}

/** A value of `undefined` asks for nothing, so its name does not matter. */
const unknownIn = (given: object, known: Names, tolerated: Names): readonly string[] =>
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
  if (wrong !== undefined) throw new UsageError(wrong);
}

/**
 * The options that `owner` does not have. Throws UsageError for null. Other values that are no object are ignored as a whole, such as the index
 * that `items.map(cart.add)` passes.
 * @param tolerated names that are accepted but not advertised, such as former ones.
 */
export function unknownOptions(owner: string, given: unknown, known: Names, tolerated: Names = {}): readonly Ignored[] {
  if (given === undefined) return [];
  const wrong = wrongShape(owner, given, known);
  if (given === null) throw new UsageError(wrong);
  if (wrong !== undefined) return [ignoredField(owner, 'options', wrong)];
  const unknown = unknownIn(given, known, tolerated).slice(0, FIELDS_MAX);
  return unknown.map((name) => noSuchOption(owner, name, known));
}

/** Reports the unknown options of a call. Throws UsageError for null, and in a `strict` run. */
export function checkOptions(owner: string, given: unknown, known: Names, tolerated?: Names): void {
  reportIgnored(unknownOptions(owner, given, known, tolerated));
}

/**
 * Like `unknownOptions`, for a definition that the library hands back. Its author may keep own fields in it and read them through `this`, so
 * a name counts only if it resembles a field that the definition lacks. Throws UsageError unless it is an object.
 */
export function misspelledFields(owner: string, given: object, known: Names, tolerated: Names = {}): readonly Ignored[] {
  checkShape(owner, given, known);
  const absent = Object.keys(known).filter((name) => !(name in given));
  const misspelled = unknownIn(given, known, tolerated).filter((name) => resembles(name, absent));
  return misspelled.map((name) => noSuchOption(owner, name, known));
}

/** The given options without the unknown ones, for code that passes them on whole. */
export const knownOptions = <Options extends object>(given: Options, known: Names): Options =>
  Object.fromEntries(Object.entries(given).filter(([name]) => Object.hasOwn(known, name))) as Options;

/** Also true for a wrong or missing unit: `convergenceMs` for `convergenceMicros`. */
const resembles = (wrong: string, names: readonly string[]): boolean => nearest(withoutUnit(wrong), names.map(withoutUnit)) !== '';
