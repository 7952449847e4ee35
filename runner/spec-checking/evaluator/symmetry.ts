/** `SYMMETRY`: states that differ only by a permutation of model values count as one. */
import { functionOf, pairsOf, setOf } from './collections.js';
import type { ValueTable } from './state-table.js';
import { Atom, asFunction, asSet, compare, FunctionValue, itemAt, notA, SetValue, type Value } from './values.js';

type Permutation = ReadonlyMap<Atom, Atom>;

function modelValueOf(value: Value): Atom {
  if (value instanceof Atom && value.kind === 'model') return value;
  throw notA('a model value, which a symmetry permutes', value);
}

/** All products of the given permutations, without the identity. */
function groupOf(given: Value): readonly Permutation[] {
  const generators = asSet(given).items.map(
    (one) => new Map(pairsOf(asFunction(one)).map(([from, to]) => [modelValueOf(from), modelValueOf(to)])),
  );
  const atoms = [...new Set(generators.flatMap((one) => [...one.keys()]))];
  const keyOf = (images: readonly Atom[]): string => images.map(({ text }) => text).join();
  const group = new Map([[keyOf(atoms), atoms]]);
  // The loop also visits the products that it adds.
  for (const images of group.values()) {
    for (const generator of generators) {
      const product = images.map((atom) => generator.get(atom) ?? atom);
      if (!group.has(keyOf(product))) group.set(keyOf(product), product);
    }
  }
  return [...group.values()].slice(1).map((images) => new Map(atoms.map((atom, at) => [atom, itemAt(images, at)])));
}

function permuted(value: Value, permutation: Permutation): Value {
  if (typeof value !== 'object') return value;
  if (value instanceof Atom) return permutation.get(value) ?? value;
  const parts = value instanceof SetValue ? value.items : value.values;
  const images = parts.map((part) => permuted(part, permutation));
  const isKept = images.every((image, at) => image === parts[at]);
  if (value instanceof SetValue) return isKept ? value : setOf(images);
  const { items } = value.domain;
  const keys = items.map((key) => permuted(key, permutation));
  if (keys.every((key, at) => key === items[at])) return isKept ? value : new FunctionValue(value.domain, images);
  return functionOf(keys.map((key, at) => [key, itemAt(images, at)]));
}

export class Symmetry {
  readonly #table: ValueTable;
  /** For each permutation, the number of the image of each value that it has met. Few values make up many states. */
  readonly #permutations: readonly { readonly permutation: Permutation; readonly images: Map<number, number> }[];

  constructor(permutations: Value, table: ValueTable) {
    this.#table = table;
    this.#permutations = groupOf(permutations).map((permutation) => ({ permutation, images: new Map() }));
  }

  /** The least of the symmetric states, as the numbers of its values. */
  least(row: readonly number[]): readonly number[] {
    const table = this.#table;
    let least = row;
    for (const { permutation, images } of this.#permutations) {
      const imageOf = (id: number): number => {
        const known = images.get(id);
        if (known !== undefined) return known;
        const image = table.idOf(permuted(itemAt(table.values, id), permutation));
        images.set(id, image);
        return image;
      };
      let at = 0;
      while (at < row.length && imageOf(itemAt(row, at)) === least[at]) at++;
      if (at < row.length && compare(itemAt(table.values, imageOf(itemAt(row, at))), itemAt(table.values, itemAt(least, at))) < 0)
        least = row.map(imageOf);
    }
    return least;
  }
}
