/** The runs of a storm and their order. Pure functions of the plan, so that shards, workers and resumed storms agree. */
import { type Case, PROFILES, type Profile, type Seed } from '../../../src/core/run.js';
import { z } from 'zod';
import { find } from '../../cases/catalogue.js';
import { draw } from '../../cases/draw.js';
import { seedAfter } from '../../cases/seed.js';
import { scenarioOfSeed } from '../../cases/seed-scenario.js';
import { flagWords, toolCommand } from '../../../reports/shell-command.js';
import type { Catalogue } from '../../../src/core/catalogue.js';
import { SEED_SCHEMA } from '../../cases/stored-fields.js';

/** Is stored with the results. A storm can only be resumed with an equal plan. */
export interface Plan {
  readonly scenarios: readonly string[];
  readonly profile: Profile;
  readonly bug: string | null;
  readonly from: Seed;
  /** Seeds of all shards together. Without `mix`, each seed is run in every scenario. */
  readonly seeds: number;
  /** Each seed runs only in the scenario that it chooses by these weights, which are in the order of the scenarios. */
  readonly mix?: readonly number[] | undefined;
  /** With `--runs`: the seeds of each scenario, in their order. `seeds` is the largest of them. Such a storm has one shard. */
  readonly spread?: readonly number[] | undefined;
  /** `index` counts from 1. */
  readonly shard: { readonly index: number; readonly of: number };
  /** Values of `--scenario`, if the scenarios are a user's own. */
  readonly modules?: readonly string[] | undefined;
  /** Each scenario says itself which faults its seeds draw. */
  readonly ownFaults?: boolean | undefined;
  /** Per cent of the runs that branch from an earlier run instead of drawing a case. */
  readonly guided?: number | undefined;
}

export const GUIDED_MAX = 90;

const PLAN_FIELDS = z.strictObject({
  scenarios: z.array(z.string()).min(1),
  profile: z.enum(PROFILES),
  bug: z.string().nullable(),
  from: SEED_SCHEMA,
  seeds: z.int().min(1),
  mix: z.array(z.int().min(1)).optional(),
  spread: z.array(z.int().min(1)).optional(),
  shard: z.strictObject({ index: z.int().min(1), of: z.int().min(1) }),
  modules: z.array(z.string()).optional(),
  ownFaults: z.boolean().optional(),
  guided: z.int().min(1).max(GUIDED_MAX).optional(),
});

export const PLAN_SCHEMA = PLAN_FIELDS.refine(({ scenarios, mix }) => mix === undefined || mix.length === scenarios.length);

/** The first setting that differs between two plans, as JSON: `there` in the stored plan, `here` in the other one. */
export function settingThatDiffers(
  stored: Plan,
  asked: Plan,
): { readonly name: keyof Plan; readonly there: string; readonly here: string } | undefined {
  for (const name of Object.keys({ ...asked, ...stored }) as (keyof Plan)[]) {
    const [there, here] = [JSON.stringify(stored[name] ?? null), JSON.stringify(asked[name] ?? null)];
    if (there !== here) return { name, there, here };
  }
  return undefined;
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, one) => total + one, 0);

/** Divides at least as many runs as there are scenarios: each gets one, and the others go by the weights of the catalogue. */
export function spreadOf(runs: number, scenarios: readonly string[], { weights }: Pick<Catalogue, 'weights'>): readonly number[] {
  const own = scenarios.map((id) => weights?.get(id) ?? 1);
  const upTo = (count: number): number => Math.round(((runs - own.length) * sum(own.slice(0, count))) / sum(own));
  return own.map((_, at) => 1 + upTo(at + 1) - upTo(at));
}

/** A scenario, and how many of its runs in this shard come before. */
interface Turn {
  readonly scenario: string;
  readonly nth: number;
}

/** Scenarios take turns, so that a storm that ends early has run all of them. With a spread, each drops out after its last seed. */
function turnAt({ scenarios, spread }: Plan, position: number): Turn {
  // A remainder of the length is an index.
  if (spread === undefined)
    return { scenario: scenarios[position % scenarios.length] as string, nth: Math.floor(position / scenarios.length) };
  let left = position;
  let begin = 0;
  for (const end of [...new Set(spread)].sort((a, b) => a - b)) {
    const taking = scenarios.filter((_, at) => (spread[at] ?? 0) >= end);
    const scenario = taking[left % taking.length];
    const nth = begin + Math.floor(left / taking.length);
    if (nth < end && scenario !== undefined) return { scenario, nth };
    left -= (end - begin) * taking.length;
    begin = end;
  }
  throw new RangeError(`a storm of ${sum(spread)} runs has no position ${position}`);
}

const runsPerSeed = ({ scenarios, mix }: Plan): number => (mix === undefined ? scenarios.length : 1);

/** Number of runs of this shard. */
export function runsOf(plan: Plan): number {
  const { seeds, spread, shard } = plan;
  if (spread !== undefined) return sum(spread);
  return runsPerSeed(plan) * Math.ceil((seeds - (shard.index - 1)) / shard.of);
}

/** The run at a position of this shard. */
export function runAt(plan: Plan, position: number): { readonly scenario: string; readonly seed: Seed } {
  const { scenarios, mix, from, shard } = plan;
  const seedAt = (nth: number): Seed => seedAfter(from, nth * shard.of + shard.index - 1);
  if (mix !== undefined) return { scenario: scenarioOfSeed(seedAt(position), { scenarios, weights: mix }), seed: seedAt(position) };
  const { scenario, nth } = turnAt(plan, position);
  return { scenario, seed: seedAt(nth) };
}

/** Chooses one in `oneIn` runs of each scenario. Where scenarios take turns, counting positions would never choose the second of two. */
export function isSampled(plan: Plan, position: number, oneIn: number): boolean {
  if (plan.mix !== undefined) return position % oneIn === 0;
  const { scenario, nth } = turnAt(plan, position);
  return nth % oneIn === plan.scenarios.indexOf(scenario) % oneIn;
}

/** So many checks of each scenario run in the second process, and then one in as many. A short storm so has all of them there. */
const CHECKS_PER_SECOND_PROCESS = 5;

/**
 * Whether the determinism check of this sampled run uses the second process. Its cold code and forced collections cost several times as much
 * as a repeat in a worker, but only it has another time zone and locale. If every run is checked, all checks use it.
 */
export function usesSecondProcess(plan: Plan, position: number, oneIn: number): boolean {
  const nth = plan.mix === undefined ? turnAt(plan, position).nth : position;
  const check = Math.floor(nth / oneIn);
  return oneIn === 1 || check < CHECKS_PER_SECOND_PROCESS || check % CHECKS_PER_SECOND_PROCESS === 0;
}

/** Whether each result has the scenario and the seed that the plan has at its position. */
export const areOf = (
  plan: Plan,
  results: readonly { readonly position: number; readonly scenario: string; readonly seed: Seed }[],
): boolean =>
  results.every(({ position, scenario, seed }) => {
    const planned = position < runsOf(plan) ? runAt(plan, position) : undefined;
    return planned?.seed === seed && planned.scenario === scenario;
  });

/** The position in the whole storm of a run of this shard. */
export function wholePosition(plan: Plan, position: number): number {
  const runs = runsPerSeed(plan);
  return (Math.floor(position / runs) * plan.shard.of + plan.shard.index - 1) * runs + (position % runs);
}

/** The case at a position. Throws UsageError when the catalogue lacks the scenario. */
export const caseAt = (plan: Plan, position: number, catalogue: Catalogue): Case => caseOf(plan, runAt(plan, position), catalogue);

/** The case of any seed and scenario, with the faults and the bug of a storm. */
export function caseOf(plan: Plan, { scenario, seed }: ReturnType<typeof runAt>, catalogue: Catalogue): Case {
  return draw(seed, find('scenario', catalogue.scenarios, scenario), {
    faults: catalogue.faults,
    ...(plan.ownFaults === true ? {} : { profile: plan.profile }),
    ...(plan.bug === null ? {} : { bug: plan.bug }),
  });
}

/** The command that runs one seed of a storm again. */
export function runCommandOf(
  { profile, bug, ownFaults }: Pick<Plan, 'profile' | 'bug' | 'ownFaults'>,
  scenarioFlags: readonly string[],
  seed: Seed,
): string {
  // A user's simulation has faults of its own unless the flag is given.
  const isDefault = ownFaults ?? profile === 'swarm';
  return toolCommand(
    'run',
    ...scenarioFlags,
    '--seed',
    String(seed),
    ...(isDefault ? [] : ['--profile', profile]),
    ...flagWords('bug', bug ?? undefined),
  );
}
