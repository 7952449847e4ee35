/** Which cells differ between two states. */
import { type Fact, factsIn, sourcesOf } from '../facts.js';
import type { FactComparer, Pair } from './comparing.js';
import { shapesOf } from './masked.js';
import { groupedBy, type Leaf, leavesByPath, leavesIn, unique } from './paths.js';
import { secondsAsMs } from './time-values.js';

export interface Change {
  readonly source: string;
  /** The source itself if items were added or removed, and a list if its length has changed. */
  readonly path: string;
  /** The leaves at or below the path that only one of the states has. */
  readonly before: readonly Leaf[];
  readonly after: readonly Leaf[];
}

function without<T>(all: readonly T[], others: readonly T[], keyOf: (item: T) => string): readonly T[] {
  const left = groupedBy(others, keyOf);
  return all.filter((item) => left.get(keyOf(item))?.pop() === undefined);
}

/** @param shapeOf equal for values that count as the same */
function changesIn(source: string, removed: readonly Fact[], added: readonly Fact[], shapeOf: (leaf: Leaf) => string): readonly Change[] {
  if (removed.length !== added.length) return [{ source, path: source, before: leavesIn(removed), after: leavesIn(added) }];
  const keyOf = (leaf: Leaf): string => `${leaf.path} ${shapeOf(leaf)}`;
  const before = without(leavesIn(removed), leavesIn(added), keyOf);
  const after = without(leavesIn(added), leavesIn(removed), keyOf);

  const had = groupedBy(before, ({ path }) => path);
  const has = groupedBy(after, ({ path }) => path);
  const cellOf = ({ path }: Leaf): string => (had.get(path)?.length === has.get(path)?.length ? path : path.replace(/\[\].*/, ''));
  const old = groupedBy(before, cellOf);
  const current = groupedBy(after, cellOf);
  return unique([...old.keys(), ...current.keys()]).map((path) => ({
    source,
    path,
    before: old.get(path) ?? [],
    after: current.get(path) ?? [],
  }));
}

function changesOf(removed: readonly Fact[], added: readonly Fact[], shapeOf: (leaf: Leaf) => string): readonly Change[] {
  return sourcesOf([...removed, ...added]).flatMap((source) =>
    changesIn(source, factsIn(removed, source), factsIn(added, source), shapeOf),
  );
}

/** Between the states of different runs. */
export function changesBetween(before: readonly Fact[], after: readonly Fact[], comparer: FactComparer): readonly Change[] {
  const removed = comparer.minus(before, after);
  const added = comparer.minus(after, before);
  const byShape = groupedBy(removed, (old) => comparer.formsOf(old).shape);
  const sameDay = (fact: Fact): readonly Fact[] => byShape.get(comparer.formsOf(fact).shape) ?? [];
  const moved = new Set(added.flatMap((fact) => sameDay(fact).flatMap((old) => comparer.otherTimes(fact, old))).map(({ path }) => path));
  return changesOf(removed, added, (leaf) => (moved.has(leaf.path) ? JSON.stringify(leaf.value) : comparer.shapeOf(leaf)));
}

/** Between two states of one run, in which even a new time or token is a change. */
export function exactChanges(before: readonly Fact[], after: readonly Fact[], comparer: FactComparer): readonly Change[] {
  const only = (own: readonly Fact[], others: readonly Fact[]): readonly Fact[] =>
    without(comparer.compared(own), comparer.compared(others), ([source, value]) => source + JSON.stringify(value));
  return changesOf(only(before, after), only(after, before), ({ value }) => JSON.stringify(value));
}

function haveSameShapes(own: readonly Leaf[], theirs: readonly Leaf[]): boolean {
  const isIdentical = own.length === theirs.length && own.every(({ value }, at) => value === theirs[at]?.value);
  return isIdentical || shapesOf(own) === shapesOf(theirs);
}

/** The paths at which two bags of facts both have values, and different ones. */
export function differingPaths(left: readonly Fact[], right: readonly Fact[]): readonly string[] {
  const theirs = leavesByPath(right);
  return [...leavesByPath(left)].filter(([path, own]) => !haveSameShapes(own, theirs.get(path) ?? own)).map(([path]) => path);
}

/** Those of the differing paths whose values are the same once they are read as seconds since 1970. */
export function pathsInSeconds([left, right]: Pair): readonly string[] {
  const differing = differingPaths(left, right);
  if (differing.length === 0) return [];
  const own = leavesByPath(left);
  const theirs = leavesByPath(right);
  const asTimes = (leaves: readonly Leaf[] = []): string =>
    shapesOf(leaves.map((leaf) => ({ ...leaf, value: secondsAsMs(leaf.value) ?? leaf.value })));
  return differing.filter((path) => asTimes(own.get(path)) === asTimes(theirs.get(path)));
}

export const isAppended = ({ before }: Change): boolean => before.length === 0;

/** By how much its numbers have grown, if all have by the same. A missing one counts as 0. */
export function growthOf({ before, after }: Change): number | undefined {
  const numbersIn = (leaves: readonly Leaf[]): readonly number[] =>
    leaves.map(({ value }) => (typeof value === 'boolean' ? Number.NaN : Number(value))).sort((a, b) => a - b);
  const old = numbersIn(before);
  const [first, ...others] = numbersIn(after).map((number, at) => number - (old[at] ?? 0));
  return Number.isFinite(first) && others.every((growth) => growth === first) ? first : undefined;
}
