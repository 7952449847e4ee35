/** Values of fast-check arbitraries, drawn from the seed of a run and shrunk by its case. */
import { type Arbitrary, sample, stringify } from 'fast-check';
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

/** The one value at this path, or none. */
export const valuesAt = <T>(arbitrary: Arbitrary<T>, seed: number, path: ValuePath): readonly T[] =>
  sample(arbitrary, { seed, path, numRuns: 1 });

export function drawValue<T>(arbitrary: Arbitrary<T>, random: Random, path: ValuePath): DrawnValue<T> {
  const values = valuesAt(arbitrary, random.int(VALUE_SEEDS), path);
  if (values.length === 0) throw new NoSuchValue(`there is no value at path ${path}`);
  const [value] = values as [T];
  return { value, text: stringify(value) };
}
