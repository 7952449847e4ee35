/** `simulation()` and `workload()` with Node's network in their hosts. */
import type { SimulationOptions, SimulationProgram } from '../simulation-api/sim.js';
import { type Simulation, simulation as withoutNode } from '../simulation-api/simulation.js';
import { workload as workloadWithoutNode } from '../simulation-api/workloads/workload.js';
import type { CallableSetUp, GuaranteeName, WorkloadOptions, WorkloadSetUp } from '../simulation-api/workloads/workload-types.js';
import { nodeEnvironment } from './environment.js';
import { callExport } from './exported-calls.js';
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
  return onNode(made, fileOfCaller(simulation));
}

/**
 * A simulation that tests a guarantee, such as a linearizable register or a queue that loses nothing. The function starts the hosts and returns the
 * operations. Clients, generated values, faults, the history and the final checks are provided. Throws UsageError for a wrong option.
 * @example
 * export default workload('no member is lost', { guarantee: 'set' }, (sim) => {
 *   sim.host('store', './store.js', { restart: 'always' });
 *   return {
 *     nodes: ['store'],
 *     async add(value, { node, signal }) {
 *       if (!(await fetch(`http://${node}:3000/${value}`, { method: 'PUT', signal })).ok) throw new Error('not stored');
 *     },
 *     read: async ({ node, signal }) => (await fetch(`http://${node}:3000`, { signal })).json() as Promise<number[]>,
 *   };
 * });
 */
export function workload<Name extends GuaranteeName>(name: string, options: WorkloadOptions<Name>, setUp: WorkloadSetUp<Name>): Simulation;
/** The same for nodes with the option `callable`, whose modules export the operations. */
export function workload<Name extends GuaranteeName>(name: string, options: WorkloadOptions<Name>, setUp: CallableSetUp<Name>): Simulation;
// From four overloads on, the compiler explains a mistake only by the last one.
export function workload(name: string, options: never, setUp: never): Simulation;
/** The first form again, since `Parameters<typeof workload>` takes the last overload. */
export function workload<Name extends GuaranteeName>(name: string, options: WorkloadOptions<Name>, setUp: WorkloadSetUp<Name>): Simulation;
export function workload<Name extends GuaranteeName>(name: string, options: WorkloadOptions<Name>, setUp: CallableSetUp<Name>): Simulation {
  checkNode();
  return onNode(workloadWithoutNode(name, options, setUp, callExport), fileOfCaller(workload));
}

function onNode(made: Simulation, declaredIn: string | undefined): Simulation {
  // Assigned, because a copy would lose what the first run finds out.
  return Object.assign(noteDeclared(made, declaredIn), { environment: nodeEnvironment }, declaredIn === undefined ? {} : { declaredIn });
}
