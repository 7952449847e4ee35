/**
 * Input that has no effect, such as an unknown option. It is a caveat in a run, an error in a `strict` one, and a warning outside of runs.
 * A call reports it at once. A definition keeps it for the runs that use the definition, so that other simulations of the module get none.
 */
import { UsageError } from './usage-error.js';

/** Has the fields of a caveat. */
export interface Ignored {
  readonly id: string;
  readonly text: string;
}

/** Returns false if the input does not come from its run. */
export type IgnoredListener = (input: Ignored) => boolean;

const ID_PREFIX = 'ignored/';
/** The callers of a real node can choose the names of fields. */
const WARNINGS_MAX = 100;
/** An enumerable symbol stays in copies of a definition, and out of JSON. */
const KEPT = Symbol.for('kelpie-dst.ignored');

const warned = new Set<string>();
let listener: IgnoredListener | undefined;

/** The id leaves out a quoted name in `owner`, so that fifty hosts from one table give one warning. */
export const ignoredField = (owner: string, field: string, text: string): Ignored => ({
  id: `${ID_PREFIX}${owner.replace(/ '.*'/, '')}/${field}`,
  text,
});

export const isIgnoredInput = ({ id }: Ignored): boolean => id.startsWith(ID_PREFIX);

/** A thread has one run at a time, which listens until it ends. */
export function listenForIgnored(next: IgnoredListener | undefined): void {
  listener = next;
}

/** Throws UsageError in a `strict` run. */
export function reportIgnored(inputs: readonly Ignored[]): void {
  for (const input of inputs) {
    if (listener?.(input) === true || warned.has(input.id) || warned.size === WARNINGS_MAX) continue;
    warned.add(input.id);
    console.warn(`kelpie-dst: warning: ${input.text}`);
  }
}

/** `strict: process.env.CI` is a string. */
export const isOn = (strict: unknown): boolean => Boolean(strict);

export const strictError = ({ text }: Ignored): UsageError => new UsageError(`${text} (an error because 'strict' is set)`);

/** Throws UsageError for the first of the inputs if `strict` is set. */
export function refuseIfStrict(strict: boolean | undefined, [first]: readonly Ignored[]): void {
  if (isOn(strict) && first !== undefined) throw strictError(first);
}

/** What `keepIgnored` has added to these definitions. */
export const ignoredIn = (...definitions: readonly unknown[]): readonly Ignored[] =>
  definitions.flatMap((one) => (one as { readonly [KEPT]?: readonly Ignored[] } | undefined)?.[KEPT] ?? []);

/** Changes and returns the definition. What a frozen one cannot keep is reported at once. */
export function keepIgnored<Definition extends object>(definition: Definition, inputs: readonly Ignored[]): Definition {
  if (inputs.length > 0 && !Reflect.set(definition, KEPT, [...ignoredIn(definition), ...inputs])) reportIgnored(inputs);
  return definition;
}
