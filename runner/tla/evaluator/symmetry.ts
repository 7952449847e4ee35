/** `SYMMETRY`: states that differ only by a permutation of model values count as one. */
import { functionOf, pairsOf, setOf } from './collections.js';
import type { ValueTable } from './state-table.js';
import { Atom, asFunction, asSet, compare, FunctionValue, itemAt, notA, SetValue, type Value } from './values.js';

type Permutation = ReadonlyMap<Atom, Atom>;

function modelValueOf(value: Value): Atom {
  if (value instanceof Atom && value.kind === 'model') return value;
  throw notA('a model value, which a symmetry permutes', value);
}

/** All products of the given permutations. */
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
  return [...group.values()].map((images) => new Map(atoms.map((atom, at) => [atom, itemAt(images, at)])));
}

/** A permutation that remembers its images, since few values make up many states. */
class Images {
  readonly #permutation: Permutation;
  readonly #table: ValueTable;
  /** By the numbers of the table. */
  readonly #known = new Map<number, number>();

  constructor(permutation: Permutation, table: ValueTable) {
    this.#permutation = permutation;
    this.#table = table;
  }

  of(id: number): number {
    const known = this.#known.get(id);
    if (known !== undefined) return known;
    const image = this.#table.idOf(this.#permuted(itemAt(this.#table.values, id)));
    this.#known.set(id, image);
    return image;
  }

  #permuted(value: Value): Value {
    if (typeof value !== 'object') return value;
    if (value instanceof Atom) return this.#permutation.get(value) ?? value;
    if (value instanceof SetValue) return setOf(value.items.map(this.#ofPart));
    const { items } = value.domain;
    const images = value.values.map(this.#ofPart);
    const keys = items.map(this.#ofPart);
    if (keys.every((key, at) => key === items[at])) return new FunctionValue(value.domain, images);
    return functionOf(keys.map((key, at) => [key, itemAt(images, at)]));
  }

  readonly #ofPart = (part: Value): Value =>
    typeof part !== 'object' || part instanceof Atom ? this.#permuted(part) : itemAt(this.#table.values, this.of(this.#table.idOf(part)));
}

export class Symmetry {
  readonly #table: ValueTable;
  readonly #group: readonly Images[];
  readonly #keepsOrder: boolean;
  /** The indexes of the variables, in the order in which they are compared. */
  #order: readonly number[] | undefined;

  /** @param keepsOrder it matters which state of a class is the least, as it does for a view */
  constructor(permutations: Value, table: ValueTable, keepsOrder: boolean) {
    this.#table = table;
    this.#group = groupOf(permutations).map((permutation) => new Images(permutation, table));
    this.#keepsOrder = keepsOrder;
  }

  /** The least of the symmetric states, as the numbers of its values. Each variable leaves fewer permutations for the next one. */
  least(row: readonly number[]): readonly number[] {
    const { values } = this.#table;
    // Sets, such as that of all messages, grow large and rarely repeat, so they come last.
    const isLate = (at: number): number => Number(!this.#keepsOrder && values[itemAt(row, at)] instanceof SetValue);
    this.#order ??= [...row.keys()].sort((a, b) => isLate(a) - isLate(b));
    const least = [...row];
    let candidates = this.#group;
    for (const at of this.#order) {
      const ids = candidates.map((images) => images.of(itemAt(row, at)));
      const first = ids.reduce((best, id) => (compare(itemAt(values, id), itemAt(values, best)) < 0 ? id : best));
      least[at] = first;
      candidates = candidates.filter((_, nth) => ids[nth] === first);
    }
    return least;
  }
}
