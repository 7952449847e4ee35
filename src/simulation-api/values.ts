/** Values of fast-check arbitraries, drawn from the seed of a run and shrunk by its case. */
import { Arbitrary, type Random as Generator, sample, type Stream, stream, stringify, type Value } from 'fast-check';
import type { Random } from '../core/ports.js';

export const VALUE_SEEDS = 2 ** 31;

/** A path of fast-check: which of the first value's simpler values, which of that one's, and so on. */
export type ValuePath = string;
/** The value as it was drawn. */
export const FIRST_VALUE: ValuePath = '0';

/** Thrown where a case asks for a simpler value that does not exist. Such a case fails in no other way. */
class NoSuchValue extends Error {
  override readonly name = 'NoSuchValue';
}

export interface DrawnValue<T> {
  readonly value: T;
  readonly text: string;
}

/** An arbitrary of fast-check, of whichever version the project has installed. */
export interface AnyArbitrary<T> {
  generate(random: never, biasFactor: number | undefined): { readonly value: T };
  canShrinkWithoutContext(value: unknown): boolean;
  shrink(value: T, context: unknown): Iterable<{ readonly value: T }>;
}

/** Makes one usable by this package's copy of fast-check. Since version 5, `shrink` returns a plain iterator. */
class OwnArbitrary<T> extends Arbitrary<T> {
  readonly #given: AnyArbitrary<T>;

  constructor(given: AnyArbitrary<T>) {
    super();
    this.#given = given;
  }

  generate(random: Generator, biasFactor: number | undefined): Value<T> {
    return this.#given.generate(random as never, biasFactor) as Value<T>;
  }

  canShrinkWithoutContext(value: unknown): value is T {
    return this.#given.canShrinkWithoutContext(value);
  }

  shrink(value: T, context: unknown): Stream<Value<T>> {
    return stream(this.#given.shrink(value, context) as IterableIterator<Value<T>>);
  }
}

/** The one value at this path, or none. */
export const valuesAt = <T>(arbitrary: AnyArbitrary<T>, seed: number, path: ValuePath): readonly T[] =>
  sample(new OwnArbitrary(arbitrary), { seed, path, numRuns: 1 });

export function drawValue<T>(arbitrary: AnyArbitrary<T>, random: Random, path: ValuePath): DrawnValue<T> {
  const values = valuesAt(arbitrary, random.int(VALUE_SEEDS), path);
  if (values.length === 0) throw new NoSuchValue(`there is no value at path ${path}`);
  const [value] = values as [T];
  return { value, text: stringify(value) };
}
