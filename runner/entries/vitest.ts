/** `kelpie-dst/vitest`: a simulation as one test of Vitest. */
import { test } from 'vitest';
import { knownOptions, type OptionNames, unknownOptions } from '../../src/core/options.js';
import type { Scenario } from '../../src/core/scenario.js';
import { UsageError } from '../../src/core/usage-error.js';
import { simulation } from '../../src/node/simulation.js';
import { keepStandIns } from '../../src/sim/guard/guard.js';
import type { SimulationProgram } from '../../src/simulation-api/sim.js';
import { CHECK_OPTIONS, type CheckOptions, checkOf } from '../testing/check.js';
import { vitestCommand } from '../testing/runner-command.js';
import { withProgramsKnown } from '../testing/vitest-programs.js';
import { lateOptions } from '../../src/simulation-api/settings.js';
import { keepIgnored } from '../../src/core/ignored-input.js';

// Packages that a test file imports after this one cannot take a real timer out of the simulation.
keepStandIns();

export interface SimTestOptions extends CheckOptions {
  /** Real time that the test may take in milliseconds; 120,000 when left out. */
  readonly timeout?: number;
}

const TIMEOUT_MS = 120_000;

const OPTIONS: OptionNames<SimTestOptions> = { ...CHECK_OPTIONS, timeout: true };

interface Task {
  readonly name: string;
  readonly suite?: Task | undefined;
}

const namesOf = ({ name, suite }: Task): readonly string[] => [...(suite === undefined ? [] : namesOf(suite)), name];

/**
 * One test that runs many seeds of a simulation. KELPIE_SEED or DST_SEED selects one seed, KELPIE_SEEDS sets their number. Options replace the
 * scenario's; `invariants` and `specs` are added. Throws UsageError for a wrong option or variable.
 * @example
 * simTest(scenario, { seeds: 200, faults: 'swarm' });
 */
export function simTest(scenario: Scenario, options?: SimTestOptions): void;
export function simTest(name: string, program: SimulationProgram): void;
export function simTest(name: string, options: SimTestOptions, program: SimulationProgram): void;
export function simTest(first: Scenario | string, second: SimTestOptions | SimulationProgram = {}, third?: SimulationProgram): void {
  const [options, program] = typeof second === 'function' ? [{}, second] : [second, third];
  const given = scenarioOf(first, program);
  const name = given.summary;
  const ignored =
    typeof second === 'function' ? lateOptions('simTest', name, third) : unknownOptions(`simTest '${name}'`, options, OPTIONS);
  const { timeout = TIMEOUT_MS, ...others }: SimTestOptions = knownOptions(options, OPTIONS);
  // Here, so that a wrong option or seed is an error even if a filter skips the test.
  const run = checkOf('simTest', given, keepIgnored(others, ignored), typeof first !== 'string');
  test(name, { timeout }, ({ task, signal }) => {
    const file = task.file.filepath;
    return withProgramsKnown(file, () => run({ file, signal, again: (seed) => vitestCommand(file, namesOf(task), seed) }));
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
