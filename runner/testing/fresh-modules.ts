/**
 * A test runner loads each module once. Actors need more: on real machines, two nodes share no variables, and a killed one loses its own. So
 * their simulation is bundled, and each process evaluates it anew, as in the commands.
 */
import type { Scenario } from '../../src/core/scenario.js';
import { withOwnModules } from '../cases/exported-scenarios.js';

/** @param testFile a simulation in the test itself stays as it is, because evaluating a test would declare it again. */
export async function withFreshModules(scenario: Scenario, testFile: string | undefined): Promise<Scenario> {
  const { definedIn } = scenario;
  if (definedIn === undefined || definedIn === testFile) return scenario;
  const { bundleProgram, programModules } = await import('../cases/program-bundle.js');
  const program = await bundleProgram(definedIn);
  return program === undefined ? scenario : withOwnModules(scenario, await programModules(definedIn, program));
}
