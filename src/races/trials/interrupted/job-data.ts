/** Jobs that begin after random delays run after some restarts and not after others. So their data says nothing about a killed request. */
import { type Fact, sourcesOf } from '../../facts.js';
import { changesBetween } from '../../judge/changes.js';
import { withoutCells } from '../../judge/excuses.js';
import { Judge } from '../../judge/judge.js';
import type { Observation, Outcome } from '../../observation.js';

/** The cells that may show the jobs' work: those that differ from a serial run, in a GET that reads their data, and are not the request's. */
function shownCells(rewritten: readonly string[], observation: Observation, judge: Judge): ReadonlySet<string> {
  const never = judge.outcomesOf([]);
  const once = judge.outcomesOf(observation.results);
  if (never.length === 0 || once.length === 0) return new Set();

  const own = [observation, observation.retry ?? []].flat();
  const readsJobData = ([, , traits]: Fact): boolean => traits?.uses?.some((source) => rewritten.includes(source)) === true;
  const showing = sourcesOf(own.flatMap(({ state }) => state.filter(readsJobData)));
  const gets = ({ state }: Outcome): readonly Fact[] => state.filter(([source]) => showing.includes(source));
  const cellsOfEachPair = (some: readonly Outcome[], others: readonly Outcome[]): readonly (readonly string[])[] =>
    some.flatMap((one) => others.map((other) => changesBetween(gets(one), gets(other), judge.comparer).map(({ path }) => path)));
  const cellsOfAllPairs = (some: readonly Outcome[], others: readonly Outcome[]): readonly string[] =>
    cellsOfEachPair(some, others).reduce((common, paths) => common.filter((path) => paths.includes(path)));

  const ofRequest = cellsOfAllPairs(never, once);
  // A cell may show both, as a page of HTML does. It then has a value that is neither the old nor the new one.
  const mixed = own.flatMap((one) => cellsOfAllPairs([...never, ...once], [one]));
  const serials = judge.baselines.flatMap(({ outcomes }) => outcomes);
  const differing = cellsOfEachPair(serials, own).flat();
  return new Set(differing.filter((path) => !ofRequest.includes(path) || mixed.includes(path)));
}

/** @param rewritten the sources that the jobs write */
export function withoutJobData(
  rewritten: readonly string[],
  observation: Observation,
  judge: Judge,
): { readonly observation: Observation; readonly judge: Judge } {
  const cells = shownCells(rewritten, observation, judge);
  const restOf = (fact: Fact): readonly Fact[] => {
    if (rewritten.includes(fact[0])) return [];
    if (fact[2]?.uses === undefined) return [fact];
    const [source, value, traits] = judge.comparer.formsOf(fact).general;
    const rest = withoutCells({ path: source, value, item: value }, ({ path }) => cells.has(path));
    return rest === undefined ? [] : [[source, rest, { ...traits }]];
  };
  const without = <T extends Outcome>(outcome: T): T => ({ ...outcome, state: outcome.state.flatMap(restOf) });
  const baselines = judge.baselines.map(({ serial, outcomes }) => ({ serial, outcomes: outcomes.map(without) }));
  return {
    observation: { ...without(observation), ...(observation.retry && { retry: without(observation.retry) }) },
    judge: new Judge(judge.comparer, baselines),
  };
}
