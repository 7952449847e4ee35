/** Runs many seeds of a simulation for a test runner, and explains the first that fails. */
import type { Fault } from '../../src/core/fault.js';
import { faults as allFaults } from '../../faults/index.js';
import type { Scenario } from '../../src/core/scenario.js';
import type { Case, Run, Seed } from '../../src/core/run.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { UsageError } from '../../src/core/usage-error.js';
import { type Shrunk, shrink } from '../campaigns/shrink/shrink.js';
import { type DrawOptions, draw } from '../cases/draw.js';
import { parseSeed } from '../cases/seed.js';
import { type CaseVerdict, verdictOf } from '../runs/case-verdict.js';
import { prepareHere, runHere } from './run-here.js';

export interface SeedOptions {
  /** How many seeds, counted from 0; 100 when left out. */
  readonly seeds?: number;
  /** Seeds that always run, before the others: those that found a bug once. */
  readonly keep?: readonly Seed[];
  /** Replaces the faults that the simulation draws. */
  readonly faults?: 'none' | 'calm' | 'swarm' | readonly string[];
}

export interface SeedFailure {
  readonly seed: Seed;
  /** How many seeds were tried, this one included. */
  readonly tried: number;
  readonly run: Run;
  readonly trace: readonly TraceEvent[];
  readonly shrunk: Shrunk | undefined;
}

const SEEDS_DEFAULT = 100;
const SEEDS_MAX = 10_000_000;
/** One passing run in so many is done twice, and every failing one. */
const CHECKED_ONE_IN = 20;
/** A test that has failed should say so soon. */
const SHRINK_RUNS = 150;
const SHRINK_MS = 10_000;

/** The seeds that KELPIE_SEED and KELPIE_SEEDS ask for, or those of the options. */
export function seedsOf(
  { seeds = SEEDS_DEFAULT, keep = [] }: SeedOptions,
  environment: Readonly<Record<string, string | undefined>>,
): readonly Seed[] {
  const { KELPIE_SEED: one, KELPIE_SEEDS: many } = environment;
  if (one !== undefined && one !== '') return [parseSeed(one)];
  const count = many === undefined || many === '' ? seeds : Number(many);
  if (!Number.isSafeInteger(count) || count < 1 || count > SEEDS_MAX) {
    const where = many === undefined || many === '' ? 'seeds' : 'KELPIE_SEEDS';
    throw new UsageError(`${where} must be a whole number from 1 to ${SEEDS_MAX}, not '${String(many ?? seeds)}'`);
  }
  return [...new Set([...keep, ...Array.from({ length: count }, (_, seed) => seed)])];
}

export async function checkSeeds(scenario: Scenario, options: SeedOptions, environment = process.env): Promise<SeedFailure | undefined> {
  const seeds = seedsOf(options, environment);
  await prepareHere(scenario);
  const drawing = drawOptions(options.faults);
  for (const [index, seed] of seeds.entries()) {
    const run = draw(seed, scenario, drawing);
    const first = (await runHere(run, { scenario, faults: allFaults, prints: seeds.length === 1 })).run;
    // It would hang again, and nothing is recorded of a run that was terminated.
    if (first.verdict === 'hang') return { seed, tried: index + 1, run: first, trace: [], shrunk: undefined };
    const again = first.verdict !== 'pass' || index % CHECKED_ONE_IN === CHECKED_ONE_IN - 1;
    if (!again) continue;
    const second = await runHere(run, { scenario, faults: allFaults, record: first.verdict !== 'pass' });
    const differs = second.run.traceHash !== first.traceHash;
    if (first.verdict === 'pass' && !differs) continue;
    if (differs) return { seed, tried: index + 1, run: nondeterministic(first, second.run), trace: second.trace, shrunk: undefined };
    const shrunk = await smaller(first.case, verdictOf(first), scenario, allFaults);
    const shown = await runHere(shrunk.case, { scenario, faults: allFaults, record: true });
    return { seed, tried: index + 1, ...shown, shrunk };
  }
  return undefined;
}

function drawOptions(faults: SeedOptions['faults']): DrawOptions {
  if (faults === undefined) return { faults: allFaults };
  return typeof faults === 'string' ? { faults: allFaults, profile: faults } : { faults: allFaults, only: faults };
}

const nondeterministic = (first: Run, second: Run): Run => ({
  ...first,
  verdict: 'nondeterminism',
  violations: [],
  reason: `the same seed ran twice and differed (trace hash ${first.traceHash}, then ${second.traceHash}): something keeps state between runs, or takes time or randomness from outside the simulation. A program that is started as a module, as in sim.host('server', './server.js'), has state of its own`,
});

/** The smallest case that fails alike, found in this thread within a bound. */
function smaller(run: Case, verdict: CaseVerdict, scenario: Scenario, faults: readonly Fault[]): Promise<Shrunk> {
  return shrink(run, verdict, {
    pool: { workers: 1, judge: async (one) => verdictOf((await runHere(one, { scenario, faults })).run) },
    scenario,
    faults,
    bounds: { runs: SHRINK_RUNS, wallMs: SHRINK_MS },
    record: (one) => runHere(one, { scenario, faults, record: true }),
  });
}
