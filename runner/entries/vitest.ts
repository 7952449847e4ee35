/** `kelpie-dst/vitest`: a simulation as one test of Vitest. */
import { relative } from 'node:path';
import { expect, test } from 'vitest';
import { checkSeeds, type SeedOptions } from '../testing/check-seeds.js';
import { withFreshModules } from '../testing/fresh-modules.js';
import { failureMessage } from '../testing/failure-message.js';
import type { Scenario } from '../../src/core/scenario.js';
import { simulation } from '../../src/node/simulation.js';
import { keepStandIns } from '../../src/sim/guard.js';
import type { SimulationOptions, SimulationProgram } from '../../src/simulation/sim.js';

// Packages that a test file imports after this one cannot take a real timer out of the simulation.
keepStandIns();

export interface SimTestOptions extends SeedOptions, Omit<SimulationOptions, 'faults'> {
  /** Real time that the test may take in milliseconds; 120,000 when left out. */
  readonly timeout?: number;
}

const TIMEOUT_MS = 120_000;

/** The failure of a simulation. Its message says everything, so a stack of the tool would only hide it. */
class SimulationFailure extends Error {
  override readonly name = 'SimulationFailure';
}

function commandFor(name: string, seed: string): string {
  const { testPath } = expect.getState();
  const file = testPath === undefined ? '' : ` ${relative(process.cwd(), testPath)}`;
  return `KELPIE_SEED=${seed} npx vitest run${file} -t '${name.replaceAll("'", "'\\''")}'`;
}

/** One test that runs many seeds of a simulation. KELPIE_SEED runs one seed, KELPIE_SEEDS another number of them. */
export function simTest(scenario: Scenario, options?: SimTestOptions): void;
export function simTest(name: string, program: SimulationProgram): void;
export function simTest(name: string, options: SimTestOptions, program: SimulationProgram): void;
export function simTest(first: Scenario | string, second: SimTestOptions | SimulationProgram = {}, third?: SimulationProgram): void {
  const options = typeof second === 'function' ? {} : second;
  const scenario =
    typeof first === 'string'
      ? simulation(first, withoutSeeds(options), (typeof second === 'function' ? second : third) as SimulationProgram)
      : first;
  const name = scenario.summary;
  test(name, { timeout: options.timeout ?? TIMEOUT_MS }, async () => {
    const failure = await checkSeeds(await withFreshModules(scenario, expect.getState().testPath), options);
    if (failure === undefined) return;
    const error = new SimulationFailure(failureMessage(name, failure, commandFor(name, String(failure.seed))));
    const source = failure.trace.findLast((event) => event.source !== undefined)?.source;
    error.stack = `${error.name}: ${error.message}${source === undefined ? '' : `\n    at ${source}`}`;
    throw error;
  });
}

const withoutSeeds = ({ timeoutMs, crashesMax, faults }: SimTestOptions): SimulationOptions => ({
  ...(timeoutMs === undefined ? {} : { timeoutMs }),
  ...(crashesMax === undefined ? {} : { crashesMax }),
  ...(faults === undefined ? {} : { faults }),
});
