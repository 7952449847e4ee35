/** What the functions of a node work with. */
import type { Clock, Micros, NodeId, Platform, Transaction } from '../core/ports.js';
import type { ClusterClock } from './storage/cluster-clock.js';
import type { KelpieConfig, PlacementStrategyName } from './settings/config.js';
import type { Deadlines } from './primitives/deadlines.js';
import type { Emitter } from './emitter.js';
import type { Lane } from './primitives/lane.js';
import type { LeaseJudge } from './ownership/lease-judge.js';
import type { ReminderClock } from './reminders/reminder-clock.js';
import type { KnownReads } from './repeats/known-reads.js';
import type { InputScope } from './repeats/input.js';
import type { TermStamps } from './ownership/term-stamps.js';
import type { Capacities } from './settings/capacities.js';
import type { Answer } from './calls/call.js';
import type { ClaimRequest, ClaimResult, HeldClaim, RenewalResult } from './ownership/held-claim.js';
import type { PlacementStrategy } from './ownership/placement.js';
import type { Rehearsal } from './repeats/rehearsal.js';
import type { KelpieError } from './values/errors.js';
import type { ActorRef } from './values/ids.js';

/** A place in which only one process can run at a time, such as a locked directory: see `ownership/namesakes.ts`. */
export interface Home {
  readonly id: string;
  /** Whether a node has run there before. */
  readonly isUsed: boolean;
}

/** What the host of a node may add or replace. A real node sets only the first two. */
export interface NodeHooks {
  /** Gets what the code of an actor throws, unless it is a `KelpieError`. It is no event, because a stack depends on the machine. */
  readonly logThrown?: (thrown: unknown, actor: ActorRef, operation: string) => void;
  /** Masks the credentials that the node knows, in errors and in the records of stalled operations. */
  readonly withoutCredentials?: (text: string) => string;

  // For simulations that repeat calls on purpose, or skip days.
  readonly rehearsal?: Rehearsal;
  readonly clusterClock?: (clock: Clock) => ClusterClock;
  readonly reminderClock?: (clock: Clock) => ReminderClock;

  // For simulations that watch or delay a step. These replace `claimActors`, `renewLeases`, `sweepEarlierIncarnations` and the strategy.
  readonly claim?: (runtime: Runtime, requests: readonly ClaimRequest[]) => Promise<readonly (ClaimResult | KelpieError)[]>;
  readonly renew?: (runtime: Runtime, claims: readonly HeldClaim[]) => Promise<readonly RenewalResult[]>;
  readonly sweep?: (runtime: Runtime) => Promise<void>;
  readonly place?: (strategy: PlacementStrategyName) => PlacementStrategy;
  /** Gets the response to each delivery of a reminder. */
  readonly reminderAnswered?: (actor: ActorRef, answer: Answer) => void;

  // For simulations that turn one safeguard off, so that another one must hold alone.
  /** Replaces `readFence`. */
  readonly fence?: (transaction: Transaction, held: HeldClaim) => Promise<number | undefined>;
  /** Replaces `termEnd`. */
  readonly termEnd?: (startMicros: Micros, config: KelpieConfig) => Micros;
  /** The transaction through which a commit does everything but read its fence. */
  readonly commitsThrough?: (transaction: Transaction) => Transaction;
}

export interface Runtime {
  readonly platform: Platform;
  readonly config: KelpieConfig;
  readonly capacities: Capacities;
  readonly hooks: NodeHooks;
  /** Masks the credentials that the node knows. */
  readonly withoutCredentials: (text: string) => string;
  readonly emitter: Emitter;
  readonly deadlines: Deadlines;
  readonly clusterClock: ClusterClock;
  /** Judges the leases of other nodes. */
  readonly judge: LeaseJudge;
  readonly termStamps: TermStamps;
  /** Runs the transactions that claim and release actors of this node one at a time. Concurrent ones would conflict on its count. */
  readonly registryLane: Lane;
  readonly reminderClock: ReminderClock;
  readonly node: NodeId;
  readonly home?: Home | undefined;
  readonly knownReads: KnownReads;
  readonly inputScope: InputScope;
  /** The namespaces of the actors that this node serves. */
  readonly namespaces: readonly string[];
  /** Number of this registration under the node's name, from 1; 0 until the node is registered. Stored as `life`. */
  readonly incarnation: number;
}

/** What work on the database needs that takes no claim. */
export type StoreRuntime = Pick<Runtime, 'platform' | 'config' | 'capacities' | 'emitter' | 'clusterClock'>;
