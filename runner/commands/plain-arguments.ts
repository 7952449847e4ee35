/** Reads a command line that has nothing unusual. yargs takes longer to load than a small simulation takes to run. */
import { parseArgs } from 'node:util';

/** The part of an option of yargs that is understood here. */
export interface PlainFlag {
  readonly type: 'string' | 'boolean';
  readonly array?: boolean;
  readonly default?: boolean;
}

/** Undefined where yargs has to decide: for every mistake, alias and negation, and for a value that is empty, quoted or begins with a hyphen. */
export function plainArguments(flags: Readonly<Record<string, PlainFlag>>, args: readonly string[]): object | undefined {
  const options = Object.fromEntries(Object.entries(flags).map(([name, { type }]) => [name, { type, multiple: true }]));
  let given: Readonly<Record<string, unknown>>;
  try {
    given = parseArgs({ args: [...args], options, strict: true, allowPositionals: false }).values;
  } catch {
    return undefined;
  }
  const read: Record<string, unknown> = {};
  for (const [name, flag] of Object.entries(flags)) {
    const values: readonly unknown[] = Array.isArray(given[name]) ? given[name] : [];
    if (values.some((value) => typeof value === 'string' && !/^[^-'"]/.test(value))) return undefined;
    if (values.length > 1 && flag.array !== true) return undefined;
    read[name] = values.length === 0 ? flag.default : flag.array === true ? values : values[0];
  }
  return read;
}
