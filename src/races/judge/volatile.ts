/** Learns where values come from, by comparing runs that did the same with another clock, other random numbers and other ids. */
import type { Fact } from '../facts.js';
import type { Outcome, Result } from '../observation.js';
import { kindOf, responseSource } from '../sources.js';
import { Comparer } from './comparer.js';
import { generalized, learnedNames } from './generated-names.js';
import { markersBeside, shapeOfLeaf } from './masked.js';
import { rearranged } from './order.js';
import { groupedBy, type Leaf, leavesByPath, leavesIn, unique } from './paths.js';
import type { Rules, TimeRules } from './rules.js';
import { statusOf } from './statuses.js';
import { haveOneOffset, secondsAsMs, type Time } from './times.js';

/** A shorter random string may be equal to another by accident. */
const NAME_LENGTH_MIN = 12;

type Pair = readonly [readonly Fact[], readonly Fact[]];

export const responseFacts = (results: readonly Result[]): readonly Fact[] => results.map(({ name, body }) => [responseSource(name), body]);

const allFacts = ({ state, results }: Outcome): readonly Fact[] => [...state, ...responseFacts(results)];
const shapesOf = (leaves: readonly Leaf[]): string => JSON.stringify(leaves.map(({ value }) => shapeOfLeaf(value)).sort());

/** The paths at which two bags of facts both have values, and different ones. */
export function differingPaths(left: readonly Fact[], right: readonly Fact[]): readonly string[] {
  const theirs = leavesByPath(right);
  return [...leavesByPath(left)].filter(([path, own]) => shapesOf(own) !== shapesOf(theirs.get(path) ?? own)).map(([path]) => path);
}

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

function byMarker(leaves: readonly Leaf[] = []): ReadonlyMap<string, readonly Leaf[]> {
  const marked = leaves.flatMap((leaf) => (leaf.value === null ? [] : markersBeside(leaf).map((marker) => ({ ...leaf, marker }))));
  return groupedBy(marked, ({ marker }) => marker);
}

/** Masks paths that differ in a pair, except in the items in which they have always been equal. */
export function withVolatile(rules: Rules, paths: readonly string[], [left, right]: Pair): Rules {
  if (paths.length === 0) return rules;
  const leftLeaves = leavesByPath(left);
  const rightLeaves = leavesByPath(right);
  const cells = new Map(rules.cells?.map((one) => [one.path, one]));
  for (const path of paths) {
    const own = byMarker(leftLeaves.get(path));
    const theirs = byMarker(rightLeaves.get(path));
    const known = cells.get(path) ?? { steady: [], varied: [] };
    // A marker that only one run has is generated itself.
    const markers = [...known.steady, ...[...own.keys()].filter((marker) => theirs.has(marker))];
    const varies = (marker: string): boolean => shapesOf(own.get(marker) ?? []) !== shapesOf(theirs.get(marker) ?? []);
    const varied = unique([...known.varied, ...markers.filter(varies)]);
    cells.set(path, { path, varied, steady: unique(markers).filter((marker) => !varied.includes(marker)) });
  }
  return { ...rules, volatile: unique([...rules.volatile, ...paths]), cells: [...cells.values()] };
}

function withValues(rules: Rules, pair: Pair): Rules {
  const paths = differingPaths(...pair);
  const { times } = rules;
  if (times === undefined || paths.length === 0) return withVolatile(rules, paths, pair);
  const asTimes = (leaves: readonly Leaf[] = []): string =>
    shapesOf(leaves.map((leaf) => ({ ...leaf, value: secondsAsMs(leaf.value) ?? leaf.value })));
  const [own, theirs] = pair.map(leavesByPath);
  const seconds = paths.filter((path) => asTimes(own?.get(path)) === asTimes(theirs?.get(path)));
  const others = paths.filter((path) => !seconds.includes(path));
  return withVolatile({ ...rules, times: { ...times, inSeconds: unique([...times.inSeconds, ...seconds]) } }, others, pair);
}

function learnedTimes(known: TimeRules, pairs: readonly Pair[], comparer: Comparer): TimeRules {
  const timesIn = (facts: readonly Fact[]): ReadonlyMap<string, readonly Time[]> => {
    const times = facts.map((fact) => comparer.formsOf(fact)).flatMap(({ shape, times: own }) => own.map((time) => ({ ...time, shape })));
    times.sort((a, b) => a.ms - b.ms);
    return groupedBy(times, ({ shape, path }) => path + shape);
  };
  const partners = pairs.flatMap(([left, right]) => {
    const theirs = timesIn(right);
    return [...timesIn(left)].flatMap(([place, times]) => times.map((own, at) => ({ own, other: theirs.get(place)?.[at] ?? own })));
  });
  const moved = partners.filter(({ own, other }) => own.ms !== other.ms);
  const random = moved.filter(({ own, other }) => !haveOneOffset(own, other));
  return {
    ...known,
    moving: unique([...known.moving, ...moved.map(({ own }) => own.path)]),
    jittered: unique([...known.jittered, ...random.map(({ own }) => own.path)]),
  };
}

/** The volatile paths whose values occur at another such path. */
function namesIn(facts: readonly Fact[], volatile: ReadonlySet<string>): readonly string[] {
  const mayBeName = ({ path, value }: Leaf): boolean =>
    volatile.has(path) && typeof value === 'string' && value.length >= NAME_LENGTH_MIN && !/^[\d.]*$/.test(value);
  const byValue = groupedBy(leavesIn(facts).filter(mayBeName), ({ value }) => JSON.stringify(value));
  const places = [...byValue.values()].map((leaves) => unique(leaves.map(({ path }) => path)));
  return places.filter((paths) => paths.length > 1).flat();
}

/** @param groups each with outcomes of one serial trial */
export function withLearned(known: Rules, groups: readonly (readonly Outcome[])[]): Rules {
  const generated = learnedNames(pairsOf(groups, allFacts, kindOf), known.generated);
  const factsOf = (outcome: Outcome): readonly Fact[] => allFacts(outcome).map((fact) => generalized(fact, generated));
  const pairs = pairsOf(groups, factsOf, String);
  const rules = pairs.reduce(withValues, { ...known, generated: undefined });

  const volatile = new Set(rules.volatile);
  const names = groups.flat().flatMap((outcome) => namesIn(factsOf(outcome), volatile));
  const comparer = new Comparer(rules);
  const shuffled = pairs.flatMap(([left, right]) => rearranged(left, right, comparer));
  return {
    ...rules,
    generated,
    names: unique([...rules.names, ...names]),
    times: rules.times && learnedTimes(rules.times, pairs, comparer),
    ordered: rules.ordered?.filter((path) => !shuffled.includes(path)),
  };
}
