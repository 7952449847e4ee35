/** Settings of a node, for operators and for simulations that draw them. They are checked as a whole before the node starts. */
import type { Micros } from '../../core/ports.js';
import { KelpieError } from '../values/errors.js';
import { changedSettings, type Ranges } from './settings.js';
import * as limits from './limits.js';

/** How a node is chosen for an actor without an owner. */
export const PLACEMENT_STRATEGIES = ['affinity', 'least-loaded', 'random', 'round-robin'] as const;
export type PlacementStrategyName = (typeof PLACEMENT_STRATEGIES)[number];

export interface KelpieConfig {
  /** Actors that this node may own at once. */
  readonly capacity: number;
  /** Where an inactive actor starts. */
  readonly placement: PlacementStrategyName;
  /** Length of a lease. */
  readonly leaseMicros: Micros;
  /** Interval between renewals of a lease. */
  readonly leaseRenewMicros: Micros;
  /** A node stops serving an actor this long before its lease ends. */
  readonly leaseGraceMicros: Micros;
  /** Largest difference that the monotonic clocks of two nodes may build up during one lease. */
  readonly leaseSkewMicros: Micros;
  /** Longest time of a call on this node, waiting included. */
  readonly invocationMicros: Micros;
  /** How long an operation may fail with an error that can pass, such as that of a record, before the node logs and counts it as stalled. */
  readonly finishMicros: Micros;
  /** An actor without calls for this long is deactivated, unless its type has a setting of its own. */
  readonly idleMicros: Micros;
  /** Calls that may wait for one actor. */
  readonly pendingPerActor: number;
  /** Open calls of this node: from outside, and as many again for each depth of calls between actors. */
  readonly mailbox: number;
  /** How long a forwarded call may go without a response or progress notice before its owner is looked up again. */
  readonly forwardMicros: Micros;
  /** How many times a call may be forwarded. */
  readonly hops: number;
  /** How deep calls between actors may be nested. */
  readonly callDepth: number;
  /** Calls to other actors that one actor may have open. Further ones wait. */
  readonly callsInFlight: number;
  /** How long a stopping node lets accepted calls run, and how long the next call of an actor waits for code that was stopped. */
  readonly drainMicros: Micros;
  /** Longest time of one transaction of the runtime, over all its attempts. */
  readonly storeMicros: Micros;
  /** Shortest time for which the outcome of a request is kept. */
  readonly outcomeKeptMicros: Micros;
  /** Age at which placement reloads its list of nodes. */
  readonly nodeListMicros: Micros;
  /** A node that did not respond is not chosen for this long. */
  readonly suspectMicros: Micros;
  /** Interval between heartbeats. */
  readonly heartbeatMicros: Micros;
  /** Heartbeats in a row that a member must miss to be suspected. */
  readonly heartbeatsMissedSuspect: number;
  /** Missed heartbeats in a row after which a member counts as failed. */
  readonly heartbeatsMissedFailed: number;
  /** Rounds through the seed nodes after which a node that no member admits stops. */
  readonly joinTries: number;
  /** Records kept of nodes that left or failed. Beyond that, the next node with a new name removes those without actors. */
  readonly goneNodesKept: number;
  /** How often the cluster looks for due reminders. */
  readonly reminderPollMicros: Micros;
  /** Shortest time between two migrations of an actor. */
  readonly migrationCooldownMicros: Micros;
  /** How long one step of a migration waits for the other node's response. */
  readonly migrationStepMicros: Micros;
}

export const DEFAULT_CONFIG: KelpieConfig = {
  capacity: 100_000,
  placement: 'least-loaded',
  leaseMicros: limits.LEASE_MICROS,
  leaseRenewMicros: limits.LEASE_RENEW_MICROS,
  leaseGraceMicros: limits.LEASE_GRACE_MICROS,
  leaseSkewMicros: limits.LEASE_SKEW_MICROS,
  invocationMicros: limits.INVOCATION_MICROS_MAX,
  finishMicros: limits.FINISH_MICROS_DEFAULT,
  idleMicros: limits.IDLE_MICROS_DEFAULT,
  pendingPerActor: limits.PENDING_PER_ACTOR_MAX,
  mailbox: limits.MAILBOX_MAX,
  forwardMicros: 5_000_000,
  hops: limits.HOPS_MAX,
  callDepth: limits.CALL_DEPTH_MAX,
  callsInFlight: limits.CALLS_IN_FLIGHT_MAX,
  drainMicros: 10_000_000,
  storeMicros: limits.TRANSACTION_MICROS_MAX,
  outcomeKeptMicros: limits.OUTCOME_KEPT_MICROS,
  nodeListMicros: 5_000_000,
  suspectMicros: 10_000_000,
  heartbeatMicros: limits.HEARTBEAT_MICROS,
  heartbeatsMissedSuspect: limits.HEARTBEATS_MISSED_SUSPECT,
  heartbeatsMissedFailed: limits.HEARTBEATS_MISSED_FAILED,
  joinTries: 120,
  goneNodesKept: limits.GONE_NODES_MAX,
  reminderPollMicros: 1_000_000,
  migrationCooldownMicros: limits.MIGRATION_COOLDOWN_MICROS,
  migrationStepMicros: 5_000_000,
};

const RANGES: Ranges<Exclude<keyof KelpieConfig, 'placement'>> = {
  capacity: [1, limits.NODE_CAPACITY_MAX],
  leaseMicros: [1_000, limits.LEASE_MICROS],
  leaseRenewMicros: [100, limits.LEASE_MICROS],
  leaseGraceMicros: [0, limits.LEASE_MICROS],
  leaseSkewMicros: [0, limits.LEASE_MICROS],
  invocationMicros: [1, limits.INVOCATION_MICROS_MAX],
  finishMicros: [1, limits.FINISH_MICROS_MAX],
  idleMicros: [1, limits.IDLE_MICROS_MAX],
  pendingPerActor: [1, limits.PENDING_PER_ACTOR_MAX],
  mailbox: [1, limits.MAILBOX_MAX],
  forwardMicros: [1, limits.RPC_MICROS_MAX],
  hops: [1, limits.HOPS_MAX],
  callDepth: [1, limits.CALL_DEPTH_MAX],
  callsInFlight: [1, limits.CALLS_IN_FLIGHT_MAX],
  drainMicros: [0, limits.INVOCATION_MICROS_MAX],
  storeMicros: [1, limits.TRANSACTION_MICROS_MAX],
  outcomeKeptMicros: [1, limits.OUTCOME_KEPT_MICROS],
  nodeListMicros: [0, limits.RPC_MICROS_MAX],
  suspectMicros: [0, limits.RPC_MICROS_MAX],
  heartbeatMicros: [1_000, limits.HEARTBEAT_MICROS],
  heartbeatsMissedSuspect: [1, limits.HEARTBEATS_MISSED_SUSPECT],
  heartbeatsMissedFailed: [2, limits.HEARTBEATS_MISSED_FAILED],
  joinTries: [1, limits.JOIN_TRIES_MAX],
  goneNodesKept: [0, limits.GONE_NODES_MAX],
  reminderPollMicros: [10_000, limits.REMINDER_POLL_MICROS_MAX],
  migrationCooldownMicros: [0, limits.MIGRATION_COOLDOWN_MICROS],
  migrationStepMicros: [1, limits.RPC_MICROS_MAX],
};

/** The default settings with these changes. Errors: `invalid-argument`, with the field, its value and the legal ones. */
export function kelpieConfig(changes: Partial<KelpieConfig> = {}): KelpieConfig {
  const config = changedSettings('config', DEFAULT_CONFIG, RANGES, changes);
  if (!PLACEMENT_STRATEGIES.includes(config.placement)) {
    throw new KelpieError('invalid-argument', `config.placement must be one of ${PLACEMENT_STRATEGIES.join(', ')}, is ${config.placement}`);
  }
  const served = config.leaseMicros - config.leaseGraceMicros - config.leaseSkewMicros;
  if (config.leaseRenewMicros >= served) {
    throw new KelpieError(
      'invalid-argument',
      `config.leaseRenewMicros must be shorter than leaseMicros - leaseGraceMicros - leaseSkewMicros = ${served}, is ${config.leaseRenewMicros}: ` +
        'a node would stop serving its actors before it renews their leases',
    );
  }
  if (config.heartbeatsMissedFailed <= config.heartbeatsMissedSuspect) {
    throw new KelpieError(
      'invalid-argument',
      `config.heartbeatsMissedFailed must be more than heartbeatsMissedSuspect = ${config.heartbeatsMissedSuspect}, ` +
        `is ${config.heartbeatsMissedFailed}: a member must be suspected before it can be failed`,
    );
  }
  return config;
}
