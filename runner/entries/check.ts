/** `check`: a simulation in a test of any runner. */
import { join } from 'node:path';
import type { Scenario as InternalScenario } from '../../src/core/scenario.js';
import type { Scenario } from '../../src/core/user-scenario.js';
import { UsageError } from '../../src/core/usage-error.js';
import { fileOfCaller } from '../../src/node/loader/entry-file.js';
import { keepStandIns } from '../../src/sim/guard/guard.js';
import type { CheckOptions } from '../testing/check.js';
import { commandOf, runnerWords } from '../testing/runner-command.js';

/**
 * Runs many seeds of a simulation, as `simTest` does, and rejects with the report of the first that fails. KELPIE_SEED or DST_SEED selects one seed,
 * KELPIE_SEEDS sets their number. Options replace the simulation's; `invariants` and `specs` are added. Rejects with UsageError for a wrong
 * option.
 * @example
 * test('no deposit is lost', () => check(scenario, { seeds: 200 }));
 */
export async function check(simulation: Scenario, options: CheckOptions = {}): Promise<void> {
  const file = fileOfCaller(check) ?? (simulation as InternalScenario | undefined)?.declaredIn ?? join(process.cwd(), 'test');
  if (typeof simulation?.client !== 'function') {
    throw new UsageError('check takes a simulation: check(simulation(name, async (sim) => { ... }), options)');
  }
  const words = runnerWords();
  // Loaded only here: a module of simulations needs none of it.
  if (words.includes('jest')) return (await import('../testing/check-apart.js')).checkApart(simulation, { options, file, words });
  keepStandIns();
  const { checkOf } = await import('../testing/check.js');
  const printsDiffs = words.includes('vitest') || words.includes('mocha');
  await checkOf('check', simulation, options, true)({ file, printsDiffs, again: (seed) => commandOf(words, file, seed) });
}
