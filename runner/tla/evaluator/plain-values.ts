/** Turns the evaluator's values into the plain JSON of results and graphs. */
import type { TlaState, TlaValue } from '../../../src/core/tla.js';
import { functionOf, setOf } from '../model-checkers/tla-value.js';
import { pairsOf } from './collections.js';
import type { State } from './machine.js';
import { Atom, itemAt, SetValue, type Value } from './values.js';

export function plainOf(value: Value): TlaValue {
  if (typeof value !== 'object') return value;
  if (value instanceof Atom) return value.kind === 'model' ? { $model: value.text } : value.text;
  if (value instanceof SetValue) return setOf(value.items.map(plainOf));
  return value.isSequence ? value.values.map(plainOf) : functionOf(pairsOf(value).map(([key, part]) => [plainOf(key), plainOf(part)]));
}

export const plainStateOf = (state: State, variables: readonly string[], plain: (value: Value) => TlaValue = plainOf): TlaState =>
  Object.fromEntries(variables.map((name, index) => [name, plain(itemAt(state, index))]));
