/** Takes excused cells out of two states, so that everything else is still compared. */
import { type Fact, factsIn, sourcesOf } from '../facts.js';
import type { Comparer } from './comparer.js';
import type { Sides } from './comparing.js';
import { markersOf } from './masked.js';
import { isWithin, type Leaf, matcherOf, withoutCells } from './paths.js';
import type { Allowance } from './rules.js';

export class Excusing {
  /** The records that have covered a cell. */
  readonly used = new Set<Allowance>();
  readonly #comparer: Comparer;
  readonly #records: readonly { readonly record: Allowance; readonly names: (path: string) => boolean }[];
  /** Facts that have lost a cell. */
  readonly #trimmed = new Set<Fact>();
  /** Sources whose readers are excused with them. */
  readonly #shown = new Set<string>();

  constructor(records: readonly Allowance[], comparer: Comparer) {
    this.#comparer = comparer;
    // Only a user's pattern covers other names: `product.7.stock` may be a key of its own.
    const matcherFor = (own: string): ((path: string) => boolean) => (own.includes('*') ? matcherOf([own]) : (path) => path === own);
    this.#records = records.map((record) => ({ record, names: matcherFor(record.path) }));
  }

  /** Only sources that differ lose cells. */
  apply(sides: Sides): Sides {
    const differing = this.#comparer.differing(sides.own, sides.serial);
    const trim = (facts: readonly Fact[]): readonly Fact[] =>
      this.#comparer.compared(facts).flatMap((fact) => (differing.includes(fact[0]) ? this.#trim(fact) : [fact]));
    const own = trim(sides.own);
    const serial = trim(sides.serial);

    const readers = sourcesOf([...own, ...serial].filter(([, , traits]) => traits?.uses?.some((source) => this.#shown.has(source))));
    const surplus = new Set([...this.#surplus(own, serial), ...this.#surplus(serial, own)]);
    const stays = (fact: Fact): boolean => !surplus.has(fact) && !readers.includes(fact[0]);
    return { own: own.filter(stays), serial: serial.filter(stays) };
  }

  #trim(fact: Fact): readonly Fact[] {
    const [source, value, traits] = fact;
    let isTrimmed = false;
    const rest = withoutCells({ path: source, value, item: value }, (node) => {
      const record = this.#recordAt(node);
      if (record === undefined) return false;
      isTrimmed = true;
      this.used.add(record);
      if (record.coversReads === true) this.#shown.add(source);
      return true;
    });
    if (rest === undefined) return [];
    if (!isTrimmed) return [fact];
    // Its TTL is renewed with the record.
    const trimmed = this.#comparer.formsOf([source, rest, { ...traits, ttlMs: Number.POSITIVE_INFINITY }]).general;
    this.#trimmed.add(trimmed);
    return [trimmed];
  }

  #recordAt({ path, item }: Leaf): Allowance | undefined {
    const isWork = ({ except = [] }: Allowance): boolean => except.some((marker) => markersOf(item).includes(marker));
    return this.#records.find(({ record, names }) => names(path) && !isWork(record))?.record;
  }

  /** The first attempt may create the item that counts it. */
  #surplus(facts: readonly Fact[], others: readonly Fact[]): readonly Fact[] {
    const creating = [...this.used].filter(({ createsItem }) => createsItem === true);
    const mayBeCreated = (fact: Fact): boolean => this.#trimmed.has(fact) && creating.some(({ path }) => isWithin(path, fact[0]));
    return this.#comparer
      .minus(facts, others)
      .filter((fact) => mayBeCreated(fact) && factsIn(facts, fact[0]).length > factsIn(others, fact[0]).length);
  }
}
