/** Lets the tolerances learn from runs that did the same with another clock, other random numbers and other ids. */
import type { Fact } from '../facts.js';
import { type Outcome, responseFacts } from '../observation.js';
import { kindOf } from '../sources.js';
import { TOLERANCES } from '../tolerances/index.js';
import { Comparer } from './comparer.js';
import type { EqualRuns, Pair } from './comparing.js';
import { generalized, learnedNames } from './generated-names.js';
import { groupedBy } from './paths.js';
import type { Rules } from './rules.js';
import { statusOf } from './statuses.js';

const allFacts = ({ state, results }: Outcome): readonly Fact[] => [...state, ...responseFacts(results)];

/** Pairs each run with the first of its group that took the same course. Runs that took different ones show nothing about single values. */
function pairsOf(
  groups: readonly (readonly Outcome[])[],
  factsOf: (outcome: Outcome) => readonly Fact[],
  classOf: (source: string) => string,
): readonly Pair[] {
  return groups.flatMap((group) => {
    const runs = group.map((outcome) => ({ statuses: outcome.results.map(statusOf), facts: factsOf(outcome) }));
    const courses = groupedBy(runs, ({ statuses, facts }) => JSON.stringify([statuses, facts.map(([source]) => classOf(source)).sort()]));
    return [...courses.values()].flatMap(([first, ...others]) => others.map(({ facts }): Pair => [first?.facts ?? [], facts]));
  });
}

/** @param groups each with outcomes of one serial trial */
export function withLearned(known: Rules, groups: readonly (readonly Outcome[])[]): Rules {
  // Generated names come first, since the paths of all other rules depend on them.
  const generated = learnedNames(pairsOf(groups, allFacts, kindOf), known.generated);
  const factsOf = (outcome: Outcome): readonly Fact[] => allFacts(outcome).map((fact) => generalized(fact, generated));
  const runs: EqualRuns = {
    facts: groups.flat().map(factsOf),
    pairs: pairsOf(groups, factsOf, String),
    comparerOf: (rules) => new Comparer(rules),
  };
  let rules: Rules = { ...known, generated: undefined };
  for (const tolerance of TOLERANCES) rules = tolerance.learn?.(rules, runs) ?? rules;
  return { ...rules, generated };
}
