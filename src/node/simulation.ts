/** `simulation()` with Node's network in its hosts. */
import type { SimulationOptions, SimulationProgram } from '../simulation/sim.js';
import { type Simulation, simulation as withoutNode } from '../simulation/simulation.js';
import { nodeEnvironment } from './environment.js';
import { fileOfCaller } from './loader/entry-file.js';
import { checkNode } from './probes.js';
import { noteDeclared } from './variants.js';

/**
 * A system under test, described by one function that starts its hosts and says what must hold. Throws UsageError for a wrong option.
 * @example
 * export default simulation('the server responds', { faults: 'calm' }, async (sim) => {
 *   await sim.host('server', './server.js').listening();
 *   const status = await sim.host('client', async () => (await fetch('http://server:3000')).status).finished;
 *   sim.assert(status === 200, `the status is ${status}`);
 * });
 */
export function simulation(name: string, program: SimulationProgram): Simulation;
export function simulation(name: string, options: SimulationOptions, program: SimulationProgram): Simulation;
export function simulation(name: string, first: SimulationOptions | SimulationProgram, second?: SimulationProgram): Simulation {
  checkNode();
  const made = second === undefined ? withoutNode(name, first as SimulationProgram) : withoutNode(name, first as SimulationOptions, second);
  const declaredIn = fileOfCaller(simulation);
  // Assigned, because a copy would lose what the first run finds out.
  return Object.assign(noteDeclared(made, declaredIn), { environment: nodeEnvironment }, declaredIn === undefined ? {} : { declaredIn });
}
