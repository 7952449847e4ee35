/** Learns which values a service generates, from runs that did the same with different seeds. */
import type { Fact } from '../facts.js';
import type { Outcome, Result } from '../observation.js';
import { kindOf, responseSource } from '../sources.js';
import { eachLeaf, shapeOfLeaf } from './comparer.js';
import { generalized, learnedNames } from './generated-names.js';
import type { Rules } from './rules.js';

/** A shorter random string may be equal to another by accident. */
const NAME_LENGTH_MIN = 12;

export const responseFacts = (results: readonly Result[]): readonly Fact[] => results.map(({ name, body }) => [responseSource(name), body]);

const allFacts = (outcome: Outcome): readonly Fact[] => [...outcome.state, ...responseFacts(outcome.results)];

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

/** Pairs each run with the first of its group that took the same course. Runs that took different ones show nothing about single values. */
function pairsOf(
  groups: readonly (readonly Outcome[])[],
  factsOf: (outcome: Outcome) => readonly Fact[],
  classOf: (source: string) => string,
): readonly (readonly [readonly Fact[], readonly Fact[]])[] {
  return groups.flatMap((group) => {
    const firsts = new Map<string, readonly Fact[]>();
    return group.flatMap((outcome) => {
      const facts = factsOf(outcome);
      const course = JSON.stringify([outcome.results.map(({ status }) => status), facts.map(([source]) => classOf(source)).sort()]);
      const first = firsts.get(course) ?? facts;
      firsts.set(course, first);
      return first === facts ? [] : [[first, facts] as const];
    });
  });
}

/** @param groups each with outcomes of one serial trial */
export function withLearned(rules: Rules, groups: readonly (readonly Outcome[])[]): Rules {
  const generated = learnedNames(pairsOf(groups, allFacts, kindOf), rules.generated);
  const factsOf = (outcome: Outcome): readonly Fact[] => allFacts(outcome).map((fact) => generalized(fact, generated));
  const volatile = new Set([...rules.volatile, ...pairsOf(groups, factsOf, String).flatMap((pair) => differingPaths(...pair))]);
  const names = new Set(rules.names);
  for (const outcome of groups.flat()) {
    const paths = new Map<string, Set<string>>();
    for (const [source, value] of factsOf(outcome)) {
      eachLeaf(value, source, (leaf, path) => {
        if (typeof leaf === 'string' && leaf.length >= NAME_LENGTH_MIN && !/^[\d.]*$/.test(leaf) && volatile.has(path))
          paths.set(leaf, (paths.get(leaf) ?? new Set<string>()).add(path));
      });
    }
    for (const shared of paths.values()) if (shared.size > 1) for (const path of shared) names.add(path);
  }
  return { ...rules, ...(generated && { generated }), volatile: [...volatile].sort(), names: [...names].sort() };
}
