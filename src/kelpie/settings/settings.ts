/** Checks changes of settings, for operators and for simulations that draw them. */
import { KelpieError } from '../values/errors.js';

/** Smallest and largest value of each number. */
export type Ranges<Name extends string> = { readonly [Key in Name]: readonly [number, number] };

/**
 * The default settings with these changes. `field` is where users write them. Errors: `invalid-argument`, with the field, its value and the
 * legal ones.
 */
export function changedSettings<Settings extends object, Name extends string & keyof Settings>(
  field: string,
  defaults: Settings,
  ranges: Ranges<Name>,
  changes: Partial<Settings>,
): Settings {
  for (const name of Object.keys(changes)) {
    if (!Object.hasOwn(defaults, name))
      throw new KelpieError('invalid-argument', `${field}.${name} is not a setting; they are ${Object.keys(defaults).join(', ')}`);
  }
  const settings: Settings = { ...defaults, ...changes };
  for (const name of Object.keys(ranges) as Name[]) {
    const [min, max] = ranges[name];
    const value: unknown = settings[name];
    if (!Number.isSafeInteger(value) || (value as number) < min || (value as number) > max) {
      throw new KelpieError('invalid-argument', `${field}.${name} must be an integer from ${min} to ${max}, is ${String(value)}`);
    }
  }
  return settings;
}

/** The settings that are numbers, each with the prefix before its name. */
export const numbersOf = (settings: object, prefix = ''): Readonly<Record<string, number>> =>
  Object.fromEntries(Object.entries(settings).flatMap(([name, value]) => (typeof value === 'number' ? [[prefix + name, value]] : [])));
