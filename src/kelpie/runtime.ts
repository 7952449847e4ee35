/**
 * What the functions of a node work with. `Parts` names the replaceable parts that a function uses, so that a file depends on the
 * contracts it needs and never on the whole assembly in `parts.ts`.
 */
import type { NodeId, Platform } from '../core/ports.js';
import type { ClusterClock } from './storage/cluster-clock.js';
import type { KelpieConfig } from './settings/config.js';
import type { Deadlines } from './primitives/deadlines.js';
import type { Emitter } from './emitter.js';
import type { TaskLane } from './primitives/lane.js';
import type { LeaseJudge } from './ownership/lease-judge.js';
import type { ReminderClock } from './reminders/reminder-clock.js';
import type { KnownReads } from './repeats/known-reads.js';
import type { InputScope } from './repeats/input.js';
import type { TermStamps } from './ownership/term-stamps.js';
import type { Capacities } from './settings/capacities.js';

/** A place in which only one process can run at a time, such as a locked directory: see `ownership/namesakes.ts`. */
export interface Home {
  readonly id: string;
  /** Whether a node has run there before. */
  readonly isUsed: boolean;
}

export interface Runtime<Parts = unknown> {
  readonly platform: Platform;
  readonly config: KelpieConfig;
  readonly capacities: Capacities;
  readonly parts: Parts;
  readonly emitter: Emitter;
  readonly deadlines: Deadlines;
  readonly clusterClock: ClusterClock;
  /** Judges the leases of other nodes. */
  readonly judge: LeaseJudge;
  readonly termStamps: TermStamps;
  /** Runs the transactions that claim and release actors of this node one at a time. Concurrent ones would conflict on its count. */
  readonly registryLane: TaskLane;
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
