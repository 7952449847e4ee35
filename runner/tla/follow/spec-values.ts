/** Relates logged JSON to the values of the evaluator. */
import { isObject } from '../../../src/core/values.js';
import type { Atoms } from '../evaluator/atoms.js';
import { functionOf, pairsOf as entriesOf, sequenceOf, setOf } from '../evaluator/collections.js';
import { Atom, SetValue, type Value } from '../evaluator/values.js';
import type { FollowedSpec } from './followed-spec.js';
import { isInteger, itemsOf, pairsOf, scalarText } from './logged-values.js';
import { matches } from './matching.js';

/** As in a state graph, a model value is its name. */
function jsonOf(value: Value): unknown {
  if (typeof value !== 'object' || value instanceof Atom) return typeof value === 'object' ? value.text : value;
  if (value instanceof SetValue) return { $set: value.items.map(jsonOf) };
  return value.isSequence ? value.values.map(jsonOf) : { $fn: entriesOf(value).map((pair) => pair.map(jsonOf)) };
}

export class SpecValues {
  readonly #atoms: Atoms;
  readonly #spec: FollowedSpec;

  constructor(atoms: Atoms, spec: FollowedSpec) {
    this.#atoms = atoms;
    this.#spec = spec;
  }

  fits(value: Value, logged: unknown): boolean {
    return matches(jsonOf(value), logged, this.#spec);
  }

  /** The value that JSON means if it leaves nothing out. */
  exact(logged: unknown): Value {
    const { modelValues, nulls } = this.#spec;
    const name = logged ?? nulls[0] ?? 'null';
    if (typeof name === 'string') return modelValues.has(name) ? this.#atoms.modelValue(name) : this.#atoms.string(name);
    if (Array.isArray(logged)) return sequenceOf(logged.map((item) => this.exact(item)));
    if (typeof logged === 'boolean') return logged;
    if (!isObject(logged)) return isInteger(scalarText(logged)) ? Number(logged) : this.#atoms.string(scalarText(logged));
    const members = itemsOf(logged, '$set');
    if (members !== undefined) return setOf(members.map((member) => this.exact(member)));
    return functionOf(pairsOf(logged).map(([key, part]) => [this.exact(key), this.exact(part)]));
  }

  /** The values that it may mean. A scalar stands for each with its spelling. */
  readingsOf(logged: unknown): readonly Value[] {
    if (logged === null) return this.#spec.nulls.map((name) => this.#atoms.modelValue(name));
    if (isObject(logged)) return [this.exact(logged), ...(Array.isArray(logged) ? [this.exact({ $set: logged })] : [])];
    const text = scalarText(logged);
    const plain = isInteger(text) ? [Number(text)] : [true, false].filter((one) => scalarText(one) === text);
    return [...plain, this.#atoms.string(text), this.#atoms.modelValue(text)];
  }
}
