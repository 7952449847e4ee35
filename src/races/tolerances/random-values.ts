/**
 * A cell that differs between equal serial runs, or keeps changing without any request, is not compared. A cell that depends on whether a
 * worker is quicker than its request is compared: the study finds those, and lists them in `Rules.scheduled`.
 *
 * Needed by: a service that stores a random `etag` as one row of a table of settings.
 * Must not hide: a lost update in the row `size` of the same table and column.
 */
import { type Fact, factsIn, isSent, sourcesOf } from '../facts.js';
import { differingPaths, pathsInSeconds } from '../judge/changes.js';
import type { Pair } from '../judge/comparing.js';
import { markersBeside, markersOf, shapesOf } from '../judge/masked.js';
import { groupedBy, type Leaf, leavesByPath, unique } from '../judge/paths.js';
import type { Rules } from '../judge/rules.js';
import type { Message, Survey } from '../observation.js';
import { pollsIn } from './polls.js';
import type { Tolerance } from './tolerance.js';

function byMarker(leaves: readonly Leaf[] = []): ReadonlyMap<string, readonly Leaf[]> {
  const marked = leaves.flatMap((leaf) => (leaf.value === null ? [] : markersBeside(leaf).map((marker) => ({ ...leaf, marker }))));
  return groupedBy(marked, ({ marker }) => marker);
}

/** Masks paths that differ in a pair, except in the items in which they have always been equal. */
function withVolatile(rules: Rules, paths: readonly string[], [left, right]: Pair): Rules {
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

function withDifferences(rules: Rules, pair: Pair): Rules {
  const times = rules.times === undefined ? [] : pathsInSeconds(pair);
  const paths = differingPaths(...pair).filter((path) => !times.includes(path) && rules.scheduled?.includes(path) !== true);
  return withVolatile(rules, paths, pair);
}

/** An item that background work changes later may have any content when a trial ends, so it cannot be told from that of a request. */
function isOnlyInserted(source: string, messages: readonly Message[]): boolean {
  const writing = messages.filter(({ writes }) => writes.has(source));
  return writing.length > 0 && writing.every(({ verb }) => verb === 'insert');
}

/** What changes again and again without any request cannot be compared. */
export function restlessIn({ states, messages, ofOtherHosts }: Pick<Survey, 'states' | 'messages' | 'ofOtherHosts'>): Rules {
  const [first = [], second = [], third = []] = states;
  const later = new Set(differingPaths(second, third));
  const isRestless = (source: string): boolean => {
    const [a = [], b = [], c = []] = [first, second, third].map((state) => factsIn(state, source));
    // Whether it exists yet depends on how long a trial takes. A table would hide too much else.
    const beginsLate = a.length === 0 && c.some(([, , traits]) => traits?.name !== undefined) && differingPaths(b, c).length > 0;
    return beginsLate || (a.length < b.length && b.length < c.length);
  };
  const volatile = differingPaths(first, second).filter((path) => later.has(path));
  const restless = sourcesOf(third).filter(isRestless);
  const inserted = restless.filter((source) => isOnlyInserted(source, [...messages, ...ofOtherHosts]));
  const keyOf = ([source, value]: Fact): string => JSON.stringify([source, value]);
  const earlier = new Set(inserted.flatMap((source) => factsIn(first, source)).map(keyOf));
  const isPoll = (fact: Fact): boolean =>
    isSent(fact) ? restless.includes(fact[0]) : inserted.includes(fact[0]) && !earlier.has(keyOf(fact));
  const polls = pollsIn(third.filter(isPoll));
  const ignored = restless.filter((source) => !polls.some((poll) => poll.source === source));
  return withVolatile({ volatile: [], names: [], ignored, ...(polls.length > 0 && { polls }) }, volatile, [first, third]);
}

/** Returns the test for a cell that these rules call random. */
export function randomCellsOf({ volatile, cells }: Rules): (leaf: Leaf) => boolean {
  const paths = new Set(volatile);
  const steadyByPath = new Map(cells?.map(({ path, steady }) => [path, new Set(steady)]));
  return ({ path, value, item }) => {
    // Null stays: whether `used_at` is set is state.
    if (value === null || !paths.has(path)) return false;
    const steady = steadyByPath.get(path);
    return steady === undefined || steady.size === 0 || !markersOf(item).some((marker) => steady.has(marker));
  };
}

export const randomValues: Tolerance = { id: 'random-values', learn: (rules, { pairs }) => pairs.reduce(withDifferences, rules) };
