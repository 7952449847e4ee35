/**
 * The order of a stored list is data, unless requests only add at its ends or remove from it. Then it shows only who came first.
 *
 * Needed by: a service that appends each user to a list of likes.
 * Must not hide: a lost move in a list of turns that each request rotates.
 */
import type { Fact } from '../facts.js';
import type { FactComparer } from '../judge/comparing.js';
import { render } from '../judge/masked.js';
import { groupedBy } from '../judge/paths.js';
import { isKept } from '../sources.js';
import type { Tolerance } from './tolerance.js';

type Lists = ReadonlyMap<string, readonly (readonly string[])[]>;

/** The stored lists by path, with each item as its shape. */
function listsIn(state: readonly Fact[], comparer: FactComparer): Lists {
  const kept = comparer.compared(state).filter(([source, , traits]) => isKept(source) && traits?.isUnordered !== true);
  const lists = kept.flatMap((fact) => comparer.formsOf(fact).lists);
  const byPath = [...groupedBy(lists, ({ path }) => path)];
  return new Map(byPath.map(([path, some]) => [path, some.map(({ items }) => items.map((item) => render(item)))]));
}

/** Whether items have changed places, or a new one stands between old ones. */
function isRearranged(before: readonly string[], after: readonly string[]): boolean {
  const common = (list: ReadonlySet<string>, other: ReadonlySet<string>): string => [...list].filter((item) => other.has(item)).join();
  if (after.join().includes(before.join())) return false;
  const old = new Set(before);
  const current = new Set(after);
  const keepsAll = after.length >= before.length && before.every((item) => current.has(item));
  return keepsAll || common(old, current) !== common(current, old);
}

/** The paths of the lists that are rearranged between two states. */
export function rearranged(before: readonly Fact[], after: readonly Fact[], comparer: FactComparer): readonly string[] {
  const earlier = listsIn(before, comparer);
  const without = (lists: readonly (readonly string[])[], others: typeof lists): typeof lists => {
    const known = new Set(others.map(String));
    return lists.filter((list) => !known.has(String(list)));
  };
  return [...listsIn(after, comparer)].flatMap(([path, lists]) => {
    const old = earlier.get(path) ?? [];
    const changed = without(lists, old);
    return without(old, lists).some((one) => changed.some((other) => isRearranged(one, other))) ? [path] : [];
  });
}

export const order: Tolerance = {
  id: 'order',
  // A list that equal runs shuffle has no order, whatever a request does to it.
  learn(rules, runs) {
    const comparer = runs.comparerOf(rules);
    const shuffled = runs.pairs.flatMap(([left, right]) => rearranged(left, right, comparer));
    return { ...rules, ordered: rules.ordered?.filter((path) => !shuffled.includes(path)) };
  },
  excuses: ({ own, serial }, comparer) =>
    rearranged(serial, own, comparer).map((path) => ({
      what: `the order of ${path}`,
      why: 'serial runs only add to this list, or shuffle it',
    })),
};
