/**
 * Jobs that begin after random delays run after some restarts and not after others. So their data says nothing about a killed request.
 *
 * Needed by: a service that rebuilds a table of statistics some seconds after each start.
 * Must not hide: half of a transfer in the tables of the request.
 */
import { type Fact, sourcesOf } from '../facts.js';
import { changesBetween } from '../judge/changes.js';
import type { SerialRuns } from '../judge/comparing.js';
import { withoutCells } from '../judge/paths.js';
import type { Observation, Outcome } from '../observation.js';
import type { Narrowed, Tolerance } from './tolerance.js';

/** The cells that may show the jobs' work: those that differ from a serial run, in a GET that reads their data, and are not the request's. */
function shownCells(rewritten: readonly string[], observation: Observation, serials: SerialRuns): ReadonlySet<string> {
  const never = serials.outcomesOf([]);
  const once = serials.outcomesOf(observation.results);
  if (never.length === 0 || once.length === 0) return new Set();

  const own = [observation, observation.retry ?? []].flat();
  const readsJobData = ([, , traits]: Fact): boolean => traits?.uses?.some((source) => rewritten.includes(source)) === true;
  const showing = sourcesOf(own.flatMap(({ state }) => state.filter(readsJobData)));
  const gets = ({ state }: Outcome): readonly Fact[] => state.filter(([source]) => showing.includes(source));
  const cellsOfEachPair = (some: readonly Outcome[], others: readonly Outcome[]): readonly (readonly string[])[] =>
    some.flatMap((one) => others.map((other) => changesBetween(gets(one), gets(other), serials.comparer).map(({ path }) => path)));
  const cellsOfAllPairs = (some: readonly Outcome[], others: readonly Outcome[]): readonly string[] =>
    cellsOfEachPair(some, others).reduce((common, paths) => common.filter((path) => paths.includes(path)));

  const ofRequest = cellsOfAllPairs(never, once);
  // A cell may show both, as a page of HTML does. It then has a value that is neither the old nor the new one.
  const mixed = own.flatMap((one) => cellsOfAllPairs([...never, ...once], [one]));
  const all = serials.baselines.flatMap(({ outcomes }) => outcomes);
  const differing = cellsOfEachPair(all, own).flat();
  return new Set(differing.filter((path) => !ofRequest.includes(path) || mixed.includes(path)));
}

/** @param rewritten the sources that the jobs write */
function withoutJobData(rewritten: readonly string[], observation: Observation, serials: SerialRuns): Narrowed {
  const cells = shownCells(rewritten, observation, serials);
  const restOf = (fact: Fact): readonly Fact[] => {
    if (rewritten.includes(fact[0])) return [];
    if (fact[2]?.uses === undefined) return [fact];
    const [source, value, traits] = serials.comparer.formsOf(fact).general;
    const rest = withoutCells({ path: source, value, item: value }, ({ path }) => cells.has(path));
    return rest === undefined ? [] : [[source, rest, { ...traits }]];
  };
  const without = <T extends Outcome>(outcome: T): T => ({ ...outcome, state: outcome.state.flatMap(restOf) });
  return {
    observation: { ...without(observation), ...(observation.retry && { retry: without(observation.retry) }) },
    baselines: serials.baselines.map(({ serial, outcomes }) => ({ serial, outcomes: outcomes.map(without) })),
    excuses: rewritten.map((what) => ({ what, why: 'jobs of the app write it after a restart, and the request does not' })),
  };
}

export const jobData: Tolerance = {
  id: 'job-data',
  narrows: ({ rewritten }, observation, serials) => rewritten && withoutJobData(rewritten, observation, serials),
};
