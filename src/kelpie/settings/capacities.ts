/**
 * The limits on how much a node keeps or does at once. No simulation has enough data to reach their real values, so seeds lower them, each down to
 * the least value with which Kelpie must still work. Declare a new limit of this kind here, and every storm meets it.
 */
import * as limits from './limits.js';

export interface Capacity {
  readonly real: number;
  readonly lowest: number;
  /** Reaching it fails a request, so only scenarios whose clients expect that lower it. */
  readonly rejects?: true;
}

export const CAPACITIES = {
  /** Remembered owners of actors. A missing or outdated one costs one more hop. */
  owners: { real: 100_000, lowest: 1 },
  /** Requests of one process that are remembered by number. */
  receivedRequests: { real: 4_096, lowest: 2 },
  /** Processes of one peer that are remembered. */
  incarnationsOfPeer: { real: 4, lowest: 1 },
  /** Remembered peers. Earlier requests of a forgotten one count as possible repetitions. */
  peers: { real: 10_000, lowest: 8 },
  /** Processes of which only the highest number of a request is remembered. */
  forgottenSenders: { real: 100_000, lowest: 1 },
  /** Remembered leases of other nodes. */
  observedLeases: { real: 100_000, lowest: 4 },
  /** Actors whose outdated nodes are remembered. A forgotten one costs another attempt. */
  outdatedActors: { real: 10_000, lowest: 2 },
  /** Renewals under way at once. They write different leases, so they do not conflict. */
  renewals: { real: 4, lowest: 1 },
  /** Activations that may end under one call before its node gives the call up. */
  activationsPerCall: { real: 20, lowest: 2, rejects: true },
  /** Earlier tokens that a head remembers. The activation waits for the resolution of its commits, so few are needed. */
  earlierTokens: { real: 8, lowest: 1 },
  /** Trials that a lease names: those that took their nodes down, newest last. */
  namedTrials: { real: 8, lowest: 2 },
  /** Longest value under one key of the database. Longer values are cut into chunks. */
  chunkBytes: { real: limits.CHUNK_BYTES, lowest: 24 },
  /** Stored keys of an actor that are read at once. */
  keysPerPage: { real: 1_000, lowest: 8 },
  /** Expired outcomes that one transaction deletes. */
  outcomesDeleted: { real: limits.OUTCOMES_DELETED_AT_ONCE, lowest: 2 },
  /** Actors that a pass over expired outcomes works on at once. */
  actorsExpired: { real: 50, lowest: 2 },
  /** Deliveries of reminders at once. */
  deliveries: { real: 1_000, lowest: 2 },
  /** Failed deliveries that are remembered. A forgotten one is tried again earlier. */
  failedDeliveries: { real: 10_000, lowest: 2 },
  /** Migrated actors that are remembered. A forgotten one may be moved again at once. */
  moves: { real: 10_000, lowest: 4 },
  /** Concurrent migrations, for those from a node and for those to it. */
  migrations: { real: 1_000, lowest: 1, rejects: true },
  /** Records of nodes in the registry. */
  nodes: { real: limits.NODES_MAX, lowest: 4, rejects: true },
  journaledCalls: { real: limits.JOURNALED_CALLS_MAX, lowest: 3, rejects: true },
  /** The long results, errors and inputs in one journal. With its records, they fit into one transaction. */
  journalBytes: { real: 4_000_000, lowest: 8_000, rejects: true },
  remindersPerActor: { real: limits.REMINDERS_PER_ACTOR_MAX, lowest: 3, rejects: true },
  transactionKeys: { real: limits.TRANSACTION_KEYS_MAX, lowest: 12, rejects: true },
  transactionBytes: { real: limits.TRANSACTION_BYTES_MAX, lowest: 20_000, rejects: true },
} as const satisfies Readonly<Record<string, Capacity>>;

/** All nodes of a cluster must have the same. */
export type Capacities = Readonly<Record<keyof typeof CAPACITIES, number>>;

export const REAL_CAPACITIES = Object.fromEntries(Object.entries(CAPACITIES).map(([name, { real }]) => [name, real])) as Capacities;
