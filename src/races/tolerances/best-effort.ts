/**
 * A write to what the description lists under `bestEffort` may be missing or extra. That leaves only values that some serial run has too.
 *
 * Needed by: a service that may lose one of two concurrent views of an article.
 * Must not hide: a number of views that no serial run writes.
 */
import { type Leaf, leavesIn, matcherOf } from '../judge/paths.js';
import type { Tolerance } from './tolerance.js';

export const bestEffort: Tolerance = {
  id: 'best-effort',
  allows(state, _leniency, serials) {
    const { comparer } = serials;
    const isKnown = (leaf: Leaf): boolean =>
      (serials.valuesByPath().get(leaf.path) ?? []).some((serial) => comparer.shapeOf(serial) === comparer.shapeOf(leaf));
    const hasKnownValues = (pattern: string): boolean => {
      const isDeclared = matcherOf([pattern]);
      return leavesIn(comparer.compared(state)).every((leaf) => !isDeclared(leaf.path) || isKnown(leaf));
    };
    const patterns = comparer.rules.bestEffort ?? [];
    return patterns.filter(hasKnownValues).map((path) => ({ path, why: "it is declared in 'bestEffort'", coversReads: true }));
  },
};
