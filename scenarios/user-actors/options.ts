/** The contract of an actor simulation: what a user says, and what the functions of clients are handed. */
import type { Invariant } from '../../src/core/invariant.js';
import type { CoverageGoal } from '../../src/core/scenario.js';
import type { ActorType } from '../../src/kelpie/actor.js';
import type { Calls } from '../../src/kelpie/calls.js';
import type { Random } from '../../src/core/ports.js';
import type { Profile } from '../../src/core/run.js';
import type { HostContext } from '../../src/simulation/sim.js';
import type { ActorModel } from './model.js';

/** What an operation of a client works with. */
export interface SimulatedClient<Notes> extends Pick<Calls, 'actor' | 'call'> {
  readonly name: string;
  /** Randomness of this operation alone: others may be left out of a case without changing it. */
  readonly random: Random;
  /** What `notes` returned for this run. All clients share it. */
  readonly notes: Notes;
  /** Waits in simulated time. */
  sleep(ms: number): Promise<void>;
  /** Fails the run unless the condition holds. */
  assert(condition: unknown, message: string): void;
}

/**
 * One thing that a client does, with as many calls as it takes. A call that fails because of faults ends it without failing the run: these errors
 * are `retriable` or `unsure`. Any other error fails the run unless it is caught, even when an actor refuses a call.
 */
export type ClientOperation<Notes> = (client: SimulatedClient<Notes>) => Promise<unknown>;

export interface ActorSimulationOptions<Notes = undefined> {
  /** Types of actors that every node serves. */
  readonly actors: readonly ActorType[];
  /** What clients do, by name. The seed decides who does what and when, and a failing case shrinks to the operations that it needs. */
  readonly operations: Readonly<Record<string, ClientOperation<Notes>>>;
  /** Nodes of the cluster; 3 to 5 when left out. */
  readonly nodes?: number;
  /** Clients; 2 to 4 when left out. */
  readonly clients?: number;
  /**
   * Other machines by their names, such as an HTTP server that actors call. Faults cut them off from nodes, but never kill them. Each function gets
   * what `notes` returned.
   */
  readonly hosts?: Readonly<Record<string, (host: HostContext, notes: Notes) => unknown>>;
  /** What clients note down during a run, recreated for each: they cannot keep it in variables, which several runs would share. */
  readonly notes?: () => Notes;
  /** Runs before the operations, without faults. */
  readonly setUp?: ClientOperation<Notes>;
  /** Runs at the end, when all faults are over. Its calls are repeated until they are answered. */
  readonly check?: ClientOperation<Notes>;
  /** What answers the calls of an actor must get, as if they were made one after the other. */
  readonly models?: readonly ActorModel[];
  /** Invariants over the events of a run, beside those of Kelpie. */
  readonly invariants?: readonly Invariant[];
  /** Coverage goals by name. A storm lists those that no run reached. */
  readonly sometimes?: Readonly<Record<string, CoverageGoal>>;
  /** Which faults a seed draws: `swarm` (default), `calm`, `none`, or ids of faults ('kelpie-dst list faults'). */
  readonly faults?: Profile | readonly string[];
}
