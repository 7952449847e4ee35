/** Sends each request to a new process. That shows whether runs can start from the data of the setup, and what warm trials must resemble. */
import { joined } from '../../../../src/races/access.js';
import type { Fact } from '../../../../src/races/facts.js';
import { Comparer } from '../../../../src/races/judge/comparer.js';
import { unique } from '../../../../src/races/judge/paths.js';
import { statusOf } from '../../../../src/races/judge/statuses.js';
import { responseFacts, withLearned } from '../../../../src/races/judge/volatile.js';
import type { Outcome } from '../../../../src/races/observation.js';
import type { Plan } from '../../../../src/races/plan.js';
import { type Serial, serialOf } from '../../../../src/races/trial.js';
import { KEEPS_STATE, type Reference } from '../running/lane.js';
import type { Basics } from './basics.js';
import { type How, Studying } from './studying.js';

/** New processes from which the random values of a request are learned. A warm run could not tell them from a count in memory. */
const SEEDS_MAX = 3;

const writtenBy = ({ results }: Outcome): string => unique([...joined(results.flatMap(({ messages }) => messages)).writes]).join();
const courseOf = (outcome: Outcome | undefined): string => JSON.stringify(outcome && [outcome.results.map(statusOf), writtenBy(outcome)]);

/** A new process may read more, since its caches are empty. */
export function referenceOf(plan: Plan, usual: readonly Outcome[], comparer: Comparer): Reference {
  const factsOf = ({ state, results }: Outcome): readonly Fact[] => [...state, ...responseFacts(results)];
  const isMetBy = (outcome: Outcome): boolean =>
    usual.some((one) => courseOf(one) === courseOf(outcome) && comparer.isEqual(factsOf(one), factsOf(outcome)));
  return { plan, isMetBy };
}

/** The first request that does something else in this way than after the whole setup. */
async function firstUnlike(studying: Studying, trials: readonly Serial[], how: How): Promise<string | undefined> {
  const usual = await Promise.all(trials.map((trial) => studying.run(trial)));
  const other = await Promise.all(trials.map((trial) => studying.run(trial, how)));
  const unlike = trials.find((_trial, at) => courseOf(usual[at]?.observation) !== courseOf(other[at]?.observation));
  return unlike?.sent[0]?.name;
}

/** Returns outcomes that differ only by what the service generates. */
async function checkWarm(studying: Studying, name: string, warm: Outcome | undefined, plain: Comparer): Promise<readonly Outcome[]> {
  const { lane } = studying;
  const plan = studying.planOf(serialOf([name]));
  const cold: Outcome[] = [];
  for (let nth = 0; nth < SEEDS_MAX && warm !== undefined && lane.isWarm({ plan, nth }); nth++) {
    cold.push(await studying.serial([name], { nth, isCold: true }));
    const reference = referenceOf(plan, cold, new Comparer(withLearned(plain.rules, [cold])));
    lane.references.set(name, reference);
    if (reference.isMetBy(warm)) return [...cold, warm];
  }
  if (lane.isWarm({ plan, nth: 0 })) lane.makeCold(name, KEEPS_STATE);
  return cold;
}

export interface Fresh {
  /** Groups of equal runs. */
  readonly samples: readonly (readonly Outcome[])[];
  /** Why every start repeats the migrations and the setup. */
  readonly declined: string | undefined;
}

/** Lets runs start from the snapshot if each request then does what it does after the whole setup, once and twice. */
export async function startFresh(studying: Studying, names: readonly string[], { idle: { survey }, plain }: Basics): Promise<Fresh> {
  const once = names.map((name) => serialOf([name]));
  const twice = survey.options.hasSetup ? names.map((name) => serialOf([name, name])) : [];
  // While the run that has made the setup is still there.
  const [warm] = await Promise.all([once, twice].map((trials) => Promise.all(trials.map((trial) => studying.run(trial)))));
  const checkAll = (): Promise<(readonly Outcome[])[]> =>
    Promise.all(names.map((name, at) => checkWarm(studying, name, warm?.[at]?.observation, plain)));

  const { isUseful, obstacle } = survey.snapshot;
  if (!isUseful || obstacle !== undefined) return { samples: await checkAll(), declined: isUseful ? obstacle : undefined };
  const whole = new Studying(studying.lane, studying.habits);
  const habits = { usesSnapshot: true, startsOnData: true } as const;
  let unlike = await firstUnlike(whole, once, { habits, isCold: true });
  if (unlike === undefined) {
    studying.learn(habits);
    const samples = await checkAll();
    unlike = await firstUnlike(whole, twice, { habits });
    if (unlike === undefined) return { samples, declined: undefined };
    studying.habits = whole.habits;
  }
  return { samples: await checkAll(), declined: `${unlike} behaves differently after a restart` };
}
