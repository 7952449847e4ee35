/** `kelpie-dst/vitest`: a simulation as one test of Vitest. */
import { dirname } from 'node:path';
import { test } from 'vitest';
import { checkSeeds, type SeedOptions, seedsOf } from '../testing/check-seeds.js';
import { withFreshModules } from '../testing/fresh-modules.js';
import { caveatMessage, failureMessage } from '../testing/failure-message.js';
import type { Scenario } from '../../src/core/scenario.js';
import { simulation } from '../../src/node/simulation.js';
import { keepStandIns } from '../../src/sim/guard.js';
import type { SimulationOptions, SimulationProgram } from '../../src/simulation/sim.js';
import { checkOptions, type OptionNames } from '../../src/core/options.js';
import type { Run } from '../../src/core/run.js';
import { UsageError } from '../../src/core/usage-error.js';
import { SIMULATION_OPTIONS, withSettings } from '../../src/simulation/settings.js';
import { CaveatCounts } from '../runs/caveat-counts.js';
import { vitestCommand } from '../testing/vitest-command.js';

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

const OPTIONS: OptionNames<SimTestOptions> = { seeds: true, keep: true, timeout: true, ...SIMULATION_OPTIONS };

interface Task {
  readonly name: string;
  readonly suite?: Task | undefined;
}

const namesOf = ({ name, suite }: Task): readonly string[] => [...(suite === undefined ? [] : namesOf(suite)), name];

/**
 * One test that runs many seeds of a simulation. KELPIE_SEED runs one seed, KELPIE_SEEDS another number of them. Options replace those of the
 * scenario. Throws UsageError for a wrong option, and for a wrong value of these variables.
 */
export function simTest(scenario: Scenario, options?: SimTestOptions): void;
export function simTest(name: string, program: SimulationProgram): void;
export function simTest(name: string, options: SimTestOptions, program: SimulationProgram): void;
export function simTest(first: Scenario | string, second: SimTestOptions | SimulationProgram = {}, third?: SimulationProgram): void {
  const [options, program] = typeof second === 'function' ? [{}, second] : [second, third];
  const given = scenarioOf(first, program);
  if (typeof second === 'function' && third !== undefined) {
    throw new UsageError(`simTest '${given.summary}' takes its options before the function: simTest(name, options, program)`);
  }
  const name = given.summary;
  checkOptions(`simTest '${name}'`, options, OPTIONS);
  const { seeds: _seeds, keep: _keep, timeout = TIMEOUT_MS, ...settings }: SimTestOptions = options;
  const scenario = withSettings(`simTest '${name}'`, given, settings);
  // Here too, so that a wrong seed is an error even if a filter skips the test.
  seedsOf(options, process.env);
  // A case has its faults and its network, but `replay` would take these settings from the module.
  const isReplayable =
    typeof first !== 'string' && [settings.timeoutMs, settings.crashesMax, settings.invariants].every((one) => one === undefined);
  const source = isReplayable ? (given.definedIn ?? given.declaredIn) : undefined;

  test(name, { timeout }, async ({ task }) => {
    const file = task.file.filepath;
    const caveats = new CaveatCounts();
    const context = { directory: dirname(file), onRun: (run: Run) => caveats.add(run.caveats) };
    const failure = await checkSeeds(await withFreshModules(scenario, file), options, process.env, context);
    if (failure === undefined) {
      for (const caveat of caveats.all()) console.warn(caveatMessage(name, caveat));
      return;
    }
    const again = vitestCommand(file, namesOf(task), failure.file === undefined ? failure.seed : undefined);
    const lines = [failureMessage(name, failure, again)];
    if (failure.file === undefined && failure.run.verdict !== 'nondeterminism') {
      const { offerCase } = await import('../testing/kept-cases.js');
      lines.push(...(await offerCase(failure, { file, module: source === file ? undefined : source, again })));
    }
    const error = new SimulationFailure(lines.join('\n'));
    const line = failure.trace.findLast((event) => event.source !== undefined)?.source;
    error.stack = `${error.name}: ${error.message}${line === undefined ? '' : `\n    at ${line}`}`;
    throw error;
  });
}

function scenarioOf(first: Scenario | string, program: SimulationProgram | undefined): Scenario {
  if (typeof first === 'string') return simulation(first, program as SimulationProgram);
  if (typeof first?.client !== 'function') {
    throw new UsageError('simTest takes a simulation, or a name and a function; check that the simulation is exported and imported');
  }
  if (program !== undefined)
    throw new UsageError(`simTest '${first.summary}' got a simulation and a function, which would never run; remove one`);
  return first;
}
