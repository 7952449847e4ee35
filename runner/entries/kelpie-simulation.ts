/** `kelpie-dst/kelpie/simulation`: runs the actors of a user on a simulated cluster. */
import { fileOfCaller } from '../../src/node/loader/entry-file.js';
import { noteDeclared } from '../../src/node/variants.js';
import { nodeEnvironment } from '../../src/node/environment.js';
import type { ActorSimulationOptions } from '../actor-simulation/options.js';
import { type ActorSimulation, kelpieSimulation as withoutNode } from '../actor-simulation/simulation.js';

export type { OperationEvent, KelpieEvent } from '../../src/kelpie/events/kelpie-events.js';
export type { CodeEvent } from '../actor-simulation/call-events.js';
export { type ActorModel, actorModel, type ActorModelOptions, type ModelStep } from '../actor-simulation/model.js';
export type { ActorSimulation, ActorSimulationOptions };
export type { ClientOperation, SimulatedClient } from '../actor-simulation/options.js';

/**
 * A simulation for the command line and `simTest`: a cluster runs the actors, clients call them, and Kelpie's invariants are checked.
 * Throws UsageError for invalid options, such as no actors or no operations.
 * @example
 * export default kelpieSimulation('counts', {
 *   actors: [Counter],
 *   operations: { add: ({ actor }) => actor(Counter, 'c1').add() },
 * });
 */
export function kelpieSimulation<Notes = undefined>(name: string, options: ActorSimulationOptions<Notes>): ActorSimulation {
  const definedIn = fileOfCaller(kelpieSimulation);
  const made = { ...withoutNode(name, options), environment: nodeEnvironment, ...(definedIn === undefined ? {} : { definedIn }) };
  return noteDeclared(made, definedIn);
}
