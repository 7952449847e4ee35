/**
 * Tells a value that depends on the schedule from a generated one. Both differ between equal serial runs. But with the order of the steps fixed
 * by a hold, the first stays the same for every clock, random number and length of that hold, and changes only with the order.
 */
import type { Fact } from '../../../src/races/facts.js';
import { differingPaths } from '../../../src/races/judge/changes.js';
import { Comparer } from '../../../src/races/judge/comparer.js';
import { unique } from '../../../src/races/judge/paths.js';
import type { Rules } from '../../../src/races/judge/rules.js';
import type { Profile } from '../../../src/races/profile.js';
import { SIMULATED_MS } from '../../../src/races/service/settling.js';
import { referenceOf, type Schedule, schedulesOf } from '../../../src/races/trials/participants/schedule.js';
import { settledWithin } from '../../../src/races/trials/settled.js';
import type { Studying } from './studying.js';

/** Of each order. A coin falls the same way in all of one, and the other way in all of the other, once in 8,192 studies. */
const SAMPLES = 7;
/** Each sample holds so much longer, which moves a duration even in whole seconds. */
const LONGER_MS = 200;

async function cellsOf(studying: Studying, trial: Schedule, rules: Rules): Promise<readonly string[]> {
  const comparer = new Comparer(rules);
  const stateOf = async (one: Schedule, nth: number): Promise<readonly Fact[]> => {
    const longer: Schedule = { ...one, holdMs: one.holdMs + nth * LONGER_MS };
    return comparer.compared((await studying.run(longer, { nth })).observation?.state ?? []);
  };
  const bothOrders = (one: Schedule, nth: number): Promise<[readonly Fact[], readonly Fact[]]> =>
    Promise.all([stateOf(one, nth), stateOf(referenceOf(one), nth)]);

  const [own, other] = await bothOrders(trial, 0);
  let paths = differingPaths(own, other).filter((path) => rules.volatile.includes(path));
  for (let nth = 1; nth < SAMPLES && paths.length > 0; nth++) {
    const [ownAgain, otherAgain] = await bothOrders(trial, nth);
    const generated = [...differingPaths(own, ownAgain), ...differingPaths(other, otherAgain)];
    paths = paths.filter((path) => !generated.includes(path));
  }
  if (paths.length === 0) return [];
  const lasting = differingPaths(...(await bothOrders(settledWithin(trial, SIMULATED_MS), 0)));
  return paths.filter((path) => lasting.includes(path));
}

/** Takes the cells that depend on the schedule alone out of the volatile ones. */
export async function withScheduledCells(studying: Studying, profiles: readonly Profile[], rules: Rules): Promise<Rules> {
  if (rules.volatile.length === 0) return rules;
  const trials = profiles.flatMap((profile) => schedulesOf(profile, rules, studying.habits));
  const scheduled = unique((await Promise.all(trials.map((trial) => cellsOf(studying, trial, rules)))).flat());
  if (scheduled.length === 0) return rules;
  return { ...rules, scheduled, volatile: rules.volatile.filter((path) => !scheduled.includes(path)) };
}
