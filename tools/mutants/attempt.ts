/**
 * The runs of the storm that must find a mutant. This module is loaded from the mutated build, but the test runner that loads it is not
 * mutated.
 */
import type { Case } from '../../src/core/run.js';
import { find } from '../../runner/cases/catalogue.js';
import { catalogue } from '../../scenarios/kelpie-catalogue.js';
import { draw } from '../../runner/cases/draw.js';
import { seedAfter } from '../../runner/cases/seed.js';
import { simulateCase } from '../../runner/runs/simulate-case.js';
import { DEFAULT_SCENARIO } from '../../runner/cases/built-in.js';

/** Ends the run of a mutant that loops. Runs of the correct runtime have fewer than half of these events. */
const EVENTS_MAX = 200_000;
const FIRST_SEED = 7_000_000;
/** Every fourth run uses the default scenario, which tests everything. The other scenarios take turns in between. */
const DEFAULT_EVERY = 4;

/** Saves time: the runtime throws an error for every conflict, and nothing reads their stacks. */
Error.stackTraceLimit = 0;

export interface Attempt {
  readonly scenario: string;
  readonly seed: string;
  /** The first violated invariant, or the verdict when none was violated; null when the run passed. */
  readonly failed: string | null;
  readonly detail: string;
  /** Empty when the run did not finish. */
  readonly traceHash: string;
}

/** The case of one run of the storm, counted from 0. */
export function caseOf(nth: number): Case {
  const others = catalogue.scenarios.filter(({ id }) => id !== DEFAULT_SCENARIO);
  const turn = nth - Math.floor(nth / DEFAULT_EVERY) - 1;
  const scenario = nth % DEFAULT_EVERY === 0 ? find('scenario', catalogue.scenarios, DEFAULT_SCENARIO) : others[turn % others.length];
  if (scenario === undefined) throw new Error(`${DEFAULT_SCENARIO} is the only scenario, and a storm against mutants needs several`);
  const drawn = draw(seedAfter(FIRST_SEED, nth), scenario, { faults: catalogue.faults });
  return { ...drawn, limits: { ...drawn.limits, events: EVENTS_MAX } };
}

/** Never rejects. An error of the program under test or of the simulator counts as a failure. */
export async function attempt(nth: number): Promise<Attempt> {
  const run = caseOf(nth);
  const named = { scenario: run.scenario, seed: String(run.seed) };
  try {
    const simulated = await simulateCase(run, catalogue, { batched: true });
    if (typeof simulated === 'string') return { ...named, failed: 'refused', detail: simulated, traceHash: '' };
    const { verdict, violations, reason = '', pending, traceHash } = simulated.run;
    const [violation] = violations;
    if (verdict === 'pass') return { ...named, failed: null, detail: '', traceHash };
    if (violation !== undefined)
      return { ...named, failed: violation.invariant, detail: `expected ${violation.expected}, seen ${violation.seen}`, traceHash };
    return { ...named, failed: verdict, detail: [reason, ...pending].filter((part) => part !== '').join('; '), traceHash };
  } catch (error) {
    return { ...named, failed: 'assertion', detail: String(error), traceHash: '' };
  }
}
