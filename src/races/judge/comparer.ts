/** Decides whether two bags of facts are equal, apart from masked values, the clock, and one consistent renaming of generated ids. */
import { expiresSoon, type Fact, sourcesOf } from '../facts.js';
import { TOLERANCES } from '../tolerances/index.js';
import { isSameTime } from '../tolerances/times.js';
import type { FactComparer, Forms } from './comparing.js';
import { generalized } from './generated-names.js';
import { render } from './masked.js';
import { Masker } from './masker.js';
import { groupedBy, type Leaf } from './paths.js';
import { describedByIds } from './renaming.js';
import type { Rules } from './rules.js';
import type { Time } from './time-values.js';

const latestOf = ({ times }: Forms): number => times.reduce((latest, { ms }) => Math.max(latest, ms), 0);

export class Comparer implements FactComparer {
  readonly rules: Rules;
  readonly #masker: Masker;
  readonly #skips: readonly ((fact: Fact, pattern: string) => boolean)[];
  readonly #known = new WeakMap<Fact, Forms>();

  constructor(rules: Rules) {
    this.rules = rules;
    this.#masker = new Masker(rules);
    this.#skips = TOLERANCES.flatMap((tolerance) => tolerance.skips?.(rules) ?? []);
  }

  formsOf(fact: Fact): Forms {
    const known = this.#known.get(fact);
    if (known !== undefined) return known;
    const general = generalized(fact, this.rules.generated);
    const masked = this.#masker.mask(general);
    const isCompared = !this.#skips.some((skips) => skips(fact, general[0]));
    const forms = { ...masked, general, shape: `${general[0]} ${render(masked.masked)}`, isCompared };
    this.#known.set(fact, forms).set(general, forms);
    return forms;
  }

  shapeOf(leaf: Leaf): string {
    return this.#masker.shapeOf(leaf);
  }

  /** With generated names as ids, and without logs, caches and ignored sources. */
  compared(facts: readonly Fact[]): readonly Fact[] {
    return this.#formsIn(facts).map(({ general }) => general);
  }

  /** The times of a fact that another of its shape does not have. */
  otherTimes(fact: Fact, other: Fact): readonly Time[] {
    const { times: rules } = this.rules;
    const theirs = this.formsOf(other).times;
    if (rules === undefined) return [];
    return this.formsOf(fact).times.filter((time, at) => !isSameTime(time, theirs[at] ?? time, rules));
  }

  /** Whether two facts are equal apart from their ids. */
  isAlike(a: Fact, b: Fact): boolean {
    return this.formsOf(a).shape === this.formsOf(b).shape && this.otherTimes(a, b).length === 0;
  }

  isEqual(left: readonly Fact[], right: readonly Fact[]): boolean {
    const own = this.#formsIn(left);
    const theirs = this.#formsIn(right);
    if (own.length !== theirs.length || this.minus(left, right).length > 0) return false;
    const withIds = (all: readonly Forms[]): string => describedByIds(all.map(({ general: [source], masked }) => [source, masked]));
    return withIds(own) === withIds(theirs);
  }

  /** The facts of `all` that are left when each of `others` takes one that is alike. */
  minus(all: readonly Fact[], others: readonly Fact[]): readonly Fact[] {
    const own = this.#formsIn(all).map((forms) => ({ forms, isTaken: false }));
    // In the order of their times, so that a fact takes no partner that a later one needs.
    const byShape = groupedBy(
      own.toSorted((a, b) => latestOf(a.forms) - latestOf(b.forms)),
      ({ forms }) => forms.shape,
    );
    for (const { shape, general } of this.#formsIn(others).toSorted((a, b) => latestOf(a) - latestOf(b))) {
      const partner = byShape.get(shape)?.find(({ forms, isTaken }) => !isTaken && this.isAlike(forms.general, general));
      if (partner !== undefined) partner.isTaken = true;
    }
    return own.filter(({ isTaken }) => !isTaken).map(({ forms }) => forms.general);
  }

  /** The sources in which two states differ. */
  differing(left: readonly Fact[], right: readonly Fact[]): readonly string[] {
    return sourcesOf([...this.minus(left, right), ...this.minus(right, left)]).toSorted();
  }

  /** The sources that the service has changed between two states. An item that expires is no work. */
  workBetween(before: readonly Fact[], after: readonly Fact[]): readonly string[] {
    const removed = this.minus(before, after).filter((fact) => !expiresSoon(fact));
    return sourcesOf([...this.minus(after, before), ...removed]);
  }

  #formsIn(facts: readonly Fact[]): readonly Forms[] {
    return facts.map((fact) => this.formsOf(fact)).filter(({ isCompared }) => isCompared);
  }
}
