/** The contract of an actor simulation: what a user says, and what the functions of clients are handed. */
import type { Invariant } from '../../src/core/invariant.js';
import type { CoverageGoal } from '../../src/core/scenario.js';
import type { ActorType } from '../../src/kelpie/actor/actor.js';
import type { Calls } from '../../src/kelpie/calls/calls.js';
import type { Random } from '../../src/core/ports.js';
import type { Profile } from '../../src/core/run.js';
import type { HostContext } from '../../src/simulation-api/sim.js';
import type { ActorModel } from './model.js';
import type { RolloutKind } from '../../src/core/rollout.js';
import type { FaultName } from '../../src/core/fault-ids.js';

/** What an operation of a client works with. */
export interface SimulatedClient<Notes> extends Pick<Calls, 'actor' | 'call'> {
  readonly name: string;
  /** Randomness of this operation alone: others may be left out of a case without changing it. */
  readonly random: Random;
  /** What `notes` returned for this run. All clients share it. */
  readonly notes: Notes;
  /** False while a node has `previousActors`, or will have them again. Only then may an operation be missing. */
  readonly isUpgraded: boolean;
  /** Waits in simulated time. In `setUp` and `check`, a sleep of 120 s or more skips the time between reminders, so it may last for months. */
  sleep(ms: number): Promise<void>;
  /** Fails the run unless the condition holds. */
  assert(condition: unknown, message: string): void;
}

/**
 * One thing that a client does, with as many calls as it takes. In `operations`, a `retriable` or `unsure` error, as faults cause, ends it
 * without failing the run. Any other uncaught error fails the run, even an actor's rejection.
 */
export type ClientOperation<Notes> = (client: SimulatedClient<Notes>) => Promise<unknown>;

export interface ActorSimulationOptions<Notes = undefined> {
  /** Types of actors that every node serves. */
  readonly actors: readonly ActorType[];
  /** The types that are deployed today. Most seeds start the nodes and run `setUp` with them, and roll `actors` out amid the operations. */
  readonly previousActors?: readonly ActorType[];
  /** The rollouts that the actors must survive. By default all, but a rollback of a raised `version` or a new type goes forward again. */
  readonly rollouts?: readonly RolloutKind[];
  /** What clients do, by name. The seed decides who does what and when, and a failing case shrinks to the operations that it needs. */
  readonly operations: Readonly<Record<string, ClientOperation<Notes>>>;
  /** Nodes of the cluster; 3 to 5 when left out. */
  readonly nodes?: number;
  /** Clients; 2 to 4 when left out. */
  readonly clients?: number;
  /**
   * Other machines by name, such as an HTTP server that actors call. Faults can isolate a node from them, but `network/partition` leaves
   * them reachable and no fault kills them. Each function gets what `notes` returned.
   */
  readonly hosts?: Readonly<Record<string, (host: HostContext, notes: Notes) => unknown>>;
  /** Creates the data that clients share during one run. Outer variables would be shared between runs. */
  readonly notes?: () => Notes;
  /** Runs before the operations, without faults. */
  readonly setUp?: ClientOperation<Notes>;
  /** Runs at the end, when all faults are over. Its calls are retried, and it must end within 120 simulated seconds, not counting sleeps of that length or more. */
  readonly check?: ClientOperation<Notes>;
  /**
   * Measures rounds of operations before the faults and after healing. Within 30 s, they must again take at most twice as long, and succeed at
   * least 80 % as often.
   */
  readonly asGoodAsBefore?: boolean;
  /** The results that an actor's calls must return, as if made one after the other. */
  readonly models?: readonly ActorModel[];
  /** Invariants over the events of a run, beside those of Kelpie. */
  readonly invariants?: readonly Invariant[];
  /** Coverage goals by name. A storm lists those that no run reached. */
  readonly sometimes?: Readonly<Record<string, CoverageGoal>>;
  /** Which faults to inject: `swarm` (default), `calm`, `none`, or ids of faults ('kelpie-dst list faults'). */
  readonly faults?: Profile | readonly FaultName[];
  /** In most seeds, each read of a clock takes a few microseconds, so two reads in one callback differ, as on a real machine. False turns that off. */
  readonly timeInCallbacks?: boolean;
  /** An operation that runs again and makes other effects or computes something else fails the run. If false, other effects are a caveat, and their operation is dropped. */
  readonly failsOnCallMismatch?: boolean;
  /** Stored results expire in the time that a long `sleep` skips, so a request id is forgotten after an hour, as on a real cluster. False turns that off. */
  readonly expiresResults?: boolean;
  /** A storm is undecided if no run of the simulation has passed, even if all failures are accepted. False turns that off. */
  readonly needsPassingRun?: boolean;
}
