/**
 * The contract of applications: ordinary actors, as the guides of actor and workflow systems teach them. Each is judged only by the rule of
 * its owner, from the responses to its users. So it can fail a run that Kelpie's manual and reference model allow.
 */
import type { Clock, Micros, Random } from '../../src/core/ports.js';
import type { ActorType } from '../../src/kelpie/actor/actor.js';
import type { Calls } from '../../src/kelpie/calls/calls.js';
import { KelpieError } from '../../src/kelpie/values/errors.js';

/** What the code on one node has. */
export interface Deployment {
  readonly clock: Clock;
  readonly random: Random;
  /** The node runs the code from before the rollout. */
  readonly isPrevious: boolean;
}

export interface User extends Pick<Calls, 'actor'> {
  /** Unique in the run, for idempotency keys. */
  readonly name: string;
  readonly random: Random;
  sleep(micros: Micros): Promise<void>;
}

/** Remembers what users have asked for in one run. The methods are called in this order, and all but `use` without faults. */
export interface Owner {
  setUp?(user: User): Promise<void>;
  /** Begins a moment before the nodes stop gracefully, in the runs that have such a rollout. */
  useDuringStops?(user: User): Promise<void>;
  /** One visit under faults. A failed call ends it. */
  use?(user: User): Promise<void>;
  /** Completes what visits have left open. */
  settle?(user: User): Promise<void>;
  /** Whether its reminders and repeated orders have done their work, for a run that cannot wait for days. */
  isAtRest?(user: User): Promise<boolean>;
  /** Called days later. Says how the rule is broken. */
  audit(user: User): Promise<string | undefined>;
}

export interface Application {
  readonly name: string;
  readonly rule: string;
  actors(deployment: Deployment): readonly ActorType[];
  /** Called once for each run. */
  owner(): Owner;
}

/** Resolves to the error of a failed call. */
export const failureOf = (call: Promise<unknown>): Promise<KelpieError | undefined> =>
  call.then(
    () => undefined,
    (error: unknown) => {
      if (error instanceof KelpieError) return error;
      throw error;
    },
  );
