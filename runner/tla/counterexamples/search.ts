/**
 * Finds a run that violates the invariant of a counterexample. It is for the modules whose counterexamples cannot be played step by step: their
 * known bugs are put into the runtime, and seeds are tried in the scenarios that they name.
 */
import type { Invariant } from '../../../src/core/invariant.js';
import type { Seed, Violation } from '../../../src/core/run.js';
import { simulate } from '../../../src/sim/simulate.js';
import { draw } from '../../cases/draw.js';
import type { Bug } from '../../../src/core/known-bug.js';
import type { Catalogue } from '../../../src/core/catalogue.js';
import { type Planted, withBug } from '../../cases/with-bug.js';

export interface FoundRun {
  readonly scenario: string;
  readonly seed: Seed;
  readonly violation: Violation;
  /** Whether the run violates the invariant of the counterexample, and not another one. */
  readonly isSame: boolean;
}

export interface SearchOptions {
  readonly catalogue: Pick<Catalogue, 'scenarios' | 'builtIn' | 'faults' | 'invariants'>;
  /** Seeds that are tried in each scenario. */
  readonly seeds: number;
  readonly signal?: AbortSignal;
}

/**
 * The first run that violates `Module!Invariant` with the bug, and not without it. If there is none, the first one that violates any invariant.
 * Undefined when all seeds pass.
 */
export async function searchRun(
  bug: Bug,
  { module, invariant }: { readonly module: string; readonly invariant: string },
  options: SearchOptions,
): Promise<FoundRun | undefined> {
  // A run ends at its first violation, so others must not be checked.
  const same = options.catalogue.invariants.filter(({ spec }) => spec === `${module}!${invariant}`);
  const found = same.length === 0 ? undefined : await firstRun(bug, same, options);
  if (found !== undefined) return { ...found, isSame: true };
  const other = await firstRun(bug, undefined, options);
  return other === undefined ? undefined : { ...other, isSame: false };
}

async function firstRun(
  bug: Bug,
  invariants: readonly Invariant[] | undefined,
  { catalogue, seeds, signal }: SearchOptions,
): Promise<Omit<FoundRun, 'isSame'> | undefined> {
  const { scenarios: all, faults } = catalogue;
  const scenarios = bug.scenarios?.flatMap((id) => all.filter((scenario) => scenario.id === id)) ?? all;
  const violationIn = async ({ scenario, parts }: Planted, seed: Seed): Promise<Violation | undefined> => {
    const checked = { ...scenario, invariants: invariants ?? scenario.invariants };
    const { run } = await simulate(draw(seed, scenario, { faults }), { scenario: checked, faults, ...(parts && { parts: parts() }) });
    return run.violations[0];
  };
  for (let seed = 0; seed < seeds; seed++) {
    for (const scenario of scenarios) {
      signal?.throwIfAborted();
      const violation = await violationIn(await withBug(scenario, bug, catalogue), seed);
      if (violation !== undefined && (await violationIn({ scenario }, seed)) === undefined)
        return { scenario: scenario.id, seed, violation };
    }
  }
  return undefined;
}
