/** Sends each request to a new process. That shows whether runs can start from the data of the setup, and what warm trials must resemble. */
import { joined } from '../../../src/races/access.js';
import { listOf, otherStatus } from '../../../src/races/cold-reasons.js';
import type { Fact } from '../../../src/races/facts.js';
import { changesBetween } from '../../../src/races/judge/changes.js';
import { Comparer } from '../../../src/races/judge/comparer.js';
import { withLearned } from '../../../src/races/judge/learning.js';
import { unique } from '../../../src/races/judge/paths.js';
import { statusOf } from '../../../src/races/judge/statuses.js';
import { type Outcome, responseFacts } from '../../../src/races/observation.js';
import type { Plan } from '../../../src/races/plan.js';
import { isRead } from '../../../src/races/sources.js';
import { type Serial, serialOf } from '../../../src/races/trial.js';
import { EVERY_REQUEST, reasonOf, type Reference } from '../running/app-memory.js';
import type { Lane } from '../running/lane.js';
import type { Basics } from './basics.js';
import { type How, Studying } from './studying.js';

/** New processes from which the random values of a request are learned. A warm run could not tell them from a count in memory. */
const SEEDS_MAX = 3;
/** The last of them starts in another minute, as warm trials do. A rate limit may have that in its key. */
const LATE_MS = 61_000;

const writtenBy = ({ results }: Outcome): string => unique([...joined(results.flatMap(({ messages }) => messages)).writes]).join();
const statusesOfReads = ({ state }: Outcome): readonly number[] =>
  state.flatMap(([source, value]) => (isRead(source) ? [(value as { status: number }).status] : []));
const courseOf = (outcome: Outcome | undefined): string =>
  JSON.stringify(outcome && [outcome.results.map(statusOf), statusesOfReads(outcome), writtenBy(outcome)]);
const statusesOf = (outcome: Outcome): string => [...outcome.results.map(statusOf), ...statusesOfReads(outcome)].join(', ');
const subjectOf = ({ sent }: Serial): string => sent[0]?.name ?? EVERY_REQUEST;

/** A new process may read more, since its caches are empty. */
export function referenceOf(plan: Plan, usual: readonly Outcome[], comparer: Comparer): Reference {
  const factsOf = ({ state, results }: Outcome): readonly Fact[] => [...state, ...responseFacts(results)];
  const differenceOf = (outcome: Outcome): string | undefined => {
    if (usual.some((one) => courseOf(one) === courseOf(outcome) && comparer.isEqual(factsOf(one), factsOf(outcome)))) return undefined;
    const cold = usual.find((one) => courseOf(one) === courseOf(outcome)) ?? usual[0] ?? outcome;
    if (statusesOf(outcome) !== statusesOf(cold)) return otherStatus(statusesOf(outcome), statusesOf(cold));
    if (writtenBy(outcome) !== writtenBy(cold))
      return `it writes ${writtenBy(outcome) || 'nothing'} once it has run for a while, and ${writtenBy(cold) || 'nothing'} after a start`;
    const cells = unique(changesBetween(factsOf(cold), factsOf(outcome), comparer).map(({ path }) => path));
    return `${listOf(cells) || 'an id'} is not the same as after a start`;
  };
  return {
    plan,
    differenceOf(outcome) {
      const difference = differenceOf(outcome);
      return difference === undefined ? undefined : reasonOf(difference, outcome, usual);
    },
  };
}

/** The first trial that takes another course in this way than after the whole setup. */
async function firstUnlike(studying: Studying, trials: readonly Serial[], how: How): Promise<Serial | undefined> {
  const usual = await Promise.all(trials.map((trial) => studying.run(trial)));
  const other = await Promise.all(trials.map((trial) => studying.run(trial, how)));
  return trials.find((_trial, at) => courseOf(usual[at]?.observation) !== courseOf(other[at]?.observation));
}

interface Checked {
  readonly trial: Serial;
  /** If no new process has the outcome of the warm run, how that differs. */
  readonly reference: Reference | string;
  /** Outcomes that differ only by what the service generates. */
  readonly samples: readonly Outcome[];
}

/** @param whole makes the whole setup */
async function againstWarm(studying: Studying, whole: Studying, trial: Serial, plain: Comparer): Promise<Checked> {
  const names = trial.sent.map(({ name }) => name);
  const warm = await whole.serial(names);
  const cold: Outcome[] = [];
  let difference: string | undefined;
  for (let nth = 0; nth < SEEDS_MAX; nth++) {
    cold.push(await studying.serial(names, { nth, isCold: true, habits: nth === SEEDS_MAX - 1 ? { lateMs: LATE_MS } : {} }));
    const reference = referenceOf(studying.planOf(trial), cold, new Comparer(withLearned(plain.rules, [cold])));
    const needsMore = studying.lane.memory.doubted.has(subjectOf(trial)) && nth < SEEDS_MAX - 1;
    difference = reference.differenceOf(warm);
    if (!needsMore && difference === undefined) return { trial, reference, samples: [...cold, warm] };
  }
  return { trial, reference: difference ?? '', samples: cold };
}

export interface Fresh {
  /** Groups of equal runs. */
  readonly samples: readonly (readonly Outcome[])[];
  /** Why every start repeats the migrations and the setup. */
  readonly declined: string | undefined;
}

function adopt(lane: Lane, checked: readonly Checked[], declined: string | undefined): Fresh {
  for (const { trial, reference } of checked) {
    if (typeof reference === 'string') lane.memory.distrust(subjectOf(trial), reference);
    else lane.memory.references.set(subjectOf(trial), reference);
  }
  return { samples: checked.map(({ samples }) => samples), declined };
}

/** Lets runs start from the snapshot if each request then does what it does after the whole setup, once and twice. */
export async function startFresh(studying: Studying, names: readonly string[], { idle: { survey }, plain }: Basics): Promise<Fresh> {
  const { lane } = studying;
  const whole = new Studying(lane, studying.habits);
  // The GETs come last, when they would show what the others have left in a cache.
  const once = [...names.map((name) => serialOf([name])), ...(whole.habits.reads.length > 0 ? [serialOf([])] : [])];
  const twice = survey.options.hasSetup ? names.map((name) => serialOf([name, name])) : [];
  // While the run that has made the setup is still there.
  await Promise.all([...once, ...twice].map((trial) => whole.run(trial)));
  const warm = once.filter((trial) => lane.isWarm({ plan: whole.planOf(trial), nth: 0 }));
  const check = (own: Studying, trials = warm): Promise<Checked[]> =>
    Promise.all(trials.map((trial) => againstWarm(own, whole, trial, plain)));
  const decline = async (unlike: Serial): Promise<Fresh> =>
    adopt(lane, await check(whole), `${unlike.sent[0]?.name ?? 'a GET'} behaves differently after a restart`);

  const { isUseful, obstacle } = survey.snapshot;
  if (!isUseful || obstacle !== undefined) return adopt(lane, await check(whole), isUseful ? obstacle : undefined);
  const habits = { usesSnapshot: true, startsOnData: true } as const;
  const unlikeOnce = await firstUnlike(whole, once, { habits, isCold: true });
  if (unlikeOnce !== undefined) return decline(unlikeOnce);

  const checked = await check(new Studying(lane, { ...whole.habits, ...habits }));
  const unmet = checked.filter(({ reference }) => typeof reference === 'string').map(({ trial }) => trial);
  const needsSetup = (await check(whole, unmet)).find(({ reference }) => typeof reference !== 'string')?.trial;
  const unlike = needsSetup ?? (await firstUnlike(whole, twice, { habits }));
  if (unlike !== undefined) return decline(unlike);
  studying.learn(habits);
  return adopt(lane, checked, undefined);
}
