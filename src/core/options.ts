/** Checks the names of the options that users pass to public functions. A misspelled option would otherwise be ignored, and a test would pass. */
import { nearest } from './nearest.js';
import { UsageError } from './usage-error.js';

/** Every option of a type. The compiler rejects a list that misses one. */
export type OptionNames<Options> = { readonly [Name in keyof Required<Options>]: true };

type Names = Readonly<Record<string, true>>;

const withoutUnit = (name: string): string => name.replace(/(?:Ms|Micros|Seconds)$/, '');

/** Similar names, or those that start alike: `timeout` for `timeoutMs`. Empty if there are none. */
export function suggestion(wrong: string, names: readonly string[]): string {
  const lower = withoutUnit(wrong).toLowerCase();
  const longer = names.find((name) => name.toLowerCase().startsWith(lower) || lower.startsWith(name.toLowerCase()));
  return nearest(wrong, names) || (longer === undefined ? '' : `'${longer}'`);
}

/** The message for an option that `owner` does not have. */
function noSuchOption(owner: string, wrong: string, names: readonly string[]): string {
  const near = suggestion(wrong, names);
  return `${owner} has no option '${wrong}'${near === '' ? '.' : `; did you mean ${near}?`} Its options are ${names.join(', ')}`;
}

/** A value of `undefined` asks for nothing, so its name does not matter. */
const unknownIn = (given: object, known: Names): readonly string[] =>
  Object.keys(given).filter((name) => !Object.hasOwn(known, name) && Reflect.get(given, name) !== undefined);

/**
 * What is wrong with the names of these options; undefined if nothing is.
 * @param tolerated names that are accepted but not advertised, such as former ones.
 */
export function wrongOption(owner: string, given: unknown, known: Names, tolerated: Names = {}): string | undefined {
  if (given === undefined) return undefined;
  if (typeof given !== 'object' || given === null || Array.isArray(given)) {
    const kind = given === null ? 'null' : Array.isArray(given) ? 'an array' : `a ${typeof given}`;
    return `${owner} takes its options as an object, not as ${kind}. Its options are ${Object.keys(known).join(', ')}`;
  }
  const wrong = unknownIn(given, known).find((name) => !Object.hasOwn(tolerated, name));
  return wrong === undefined ? undefined : noSuchOption(owner, wrong, Object.keys(known));
}

/** Throws UsageError, with a suggestion, for an unknown option. */
export function checkOptions(owner: string, given: unknown, known: Names, tolerated?: Names): void {
  const wrong = wrongOption(owner, given, known, tolerated);
  if (wrong !== undefined) throw new UsageError(wrong);
}

/**
 * Like `wrongOption`, for a definition that the library hands back. Its author may keep own fields in it and read them through `this`, so
 * a name is wrong only if it resembles a field that the definition lacks.
 */
export function wrongField(owner: string, given: unknown, known: Names, tolerated: Names = {}): string | undefined {
  if (typeof given !== 'object' || given === null) return wrongOption(owner, given ?? null, known);
  const absent = Object.keys(known).filter((name) => !(name in given));
  const wrong = unknownIn(given, known).find((name) => !Object.hasOwn(tolerated, name) && resembles(name, absent));
  return wrong === undefined ? undefined : noSuchOption(owner, wrong, Object.keys(known));
}

/** Also true for a wrong or missing unit: `convergenceMs` for `convergenceMicros`. */
const resembles = (wrong: string, names: readonly string[]): boolean => nearest(withoutUnit(wrong), names.map(withoutUnit)) !== '';
