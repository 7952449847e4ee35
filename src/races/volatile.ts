/** Learns which values a service generates, from runs that did the same with different seeds. */
import { eachLeaf, shapeOfLeaf } from './comparer.js';
import type { Fact, Outcome, Rules } from './plan.js';
import { responseSource } from './sources.js';

/** A shorter random string may be equal to another by accident. */
const NAME_LENGTH_MIN = 12;

export const responseFacts = ({ results }: Outcome): readonly Fact[] => results.map(({ name, body }) => [responseSource(name), body]);

const allFacts = (outcome: Outcome): readonly Fact[] => [...outcome.state, ...responseFacts(outcome)];

function valuesByPath(facts: readonly Fact[]): ReadonlyMap<string, string> {
  const values = new Map<string, string[]>();
  for (const [source, value] of facts) {
    eachLeaf(value, source, (leaf, path) => void (values.get(path)?.push(shapeOfLeaf(leaf)) ?? values.set(path, [shapeOfLeaf(leaf)])));
  }
  return new Map([...values].map(([path, all]) => [path, all.sort().join()]));
}

/** The paths at which two bags of facts both have values, and different ones. */
export function differingPaths(left: readonly Fact[], right: readonly Fact[]): readonly string[] {
  const others = valuesByPath(right);
  return [...valuesByPath(left)].filter(([path, values]) => (others.get(path) ?? values) !== values).map(([path]) => path);
}

/** Runs that took different courses show nothing about single values. */
const courseOf = ({ results, state }: Outcome): string =>
  JSON.stringify([results.map(({ status }) => status), state.map(([source]) => source).sort()]);

/** @param groups each with outcomes of one serial trial */
export function withLearned(rules: Rules, groups: readonly (readonly Outcome[])[]): Rules {
  const volatile = new Set(rules.volatile);
  for (const group of groups) {
    const firsts = new Map<string, Outcome>();
    for (const outcome of group) {
      const first = firsts.get(courseOf(outcome)) ?? outcome;
      firsts.set(courseOf(outcome), first);
      if (first !== outcome) for (const path of differingPaths(allFacts(first), allFacts(outcome))) volatile.add(path);
    }
  }
  const names = new Set(rules.names);
  for (const outcome of groups.flat()) {
    const paths = new Map<string, Set<string>>();
    for (const [source, value] of allFacts(outcome)) {
      eachLeaf(value, source, (leaf, path) => {
        if (typeof leaf === 'string' && leaf.length >= NAME_LENGTH_MIN && !/^[\d.]*$/.test(leaf) && volatile.has(path))
          paths.set(leaf, (paths.get(leaf) ?? new Set<string>()).add(path));
      });
    }
    for (const shared of paths.values()) if (shared.size > 1) for (const path of shared) names.add(path);
  }
  return { ...rules, volatile: [...volatile].sort(), names: [...names].sort() };
}
