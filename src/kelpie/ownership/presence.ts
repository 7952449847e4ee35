/**
 * Signs of life in the database. Every node changes its record as long as it runs and reaches the database. Other nodes count on their own
 * monotonic clocks for how long a record stays the same, as they do for leases (`lease-judge.ts`): clocks of different nodes are never
 * compared.
 */
import type { Bytes, Clock, Micros, NodeId, ReadTransaction, Timer } from '../../core/ports.js';
import { heldActorName, nextKey, registryKeys } from '../storage/keys.js';
import { fromUtf8 } from '../values/json.js';
import { leaseRecord, type NodeRecord, type Presence as PresenceRecord, presenceRecord } from '../storage/records.js';
import { parseActorKey } from '../values/ids.js';
import { readNode } from './registry-reads.js';
import type { Runtime } from '../runtime.js';
import { inTransaction, readRange } from '../storage/store.js';

/** Longest list of namespaces that is stored, in characters. Every sign of life writes it again. */
const NAMESPACES_LENGTH_MAX = 20_000;

/** The record of this node with its sign number `version`. */
export function encodePresence({ node, config, namespaces }: Runtime, life: number, version: number): Bytes {
  const stored = namespaces.join().length <= NAMESPACES_LENGTH_MAX ? { namespaces } : {};
  return presenceRecord.encode({ node, life, version, micros: config.leaseMicros, ...stored });
}

/** Changes the record of this node from time to time. Its registration writes the first one. */
export class Presence {
  readonly #runtime: Runtime;
  #version = 0;
  #timer: Timer | undefined;
  #writing: Promise<void> | undefined;
  #stopped = false;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  start(): void {
    this.#schedule(this.#runtime.config.leaseRenewMicros);
  }

  /** Resolves when no write is under way. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#timer?.cancel();
    await this.#writing;
  }

  #schedule(micros: Micros): void {
    if (this.#stopped) return;
    this.#timer = this.#runtime.platform.clock.after(micros, () => {
      this.#writing = this.#show();
    });
  }

  async #show(): Promise<void> {
    const { leaseRenewMicros } = this.#runtime.config;
    this.#version += 1;
    this.#runtime.emitter.assert(this.#version > 0 && !this.#stopped, 'signs of life count upwards until the node stops');
    try {
      await showLife(this.#runtime, this.#version);
      this.#schedule(leaseRenewMicros);
    } catch {
      // There is time for several more attempts before anybody considers this node gone.
      this.#schedule(Math.ceil(leaseRenewMicros / 4));
    }
  }
}

/** Writes nothing for an incarnation that was failed or replaced. Errors: `store-unavailable`, `corrupted`. */
async function showLife(runtime: Runtime, version: number): Promise<void> {
  const { node, incarnation } = runtime;
  await inTransaction(runtime, `sign of life of node ${node}`, async (transaction) => {
    // A conflict with every claim of this node would be in vain.
    const record = await readNode(transaction.snapshot, node);
    if (record?.life !== incarnation || record.status !== 'active') return;
    // A commit that is held up must not land after a successor has written this record, or another node has removed it.
    const key = registryKeys.presence(node);
    transaction.addReadConflictRange(key, nextKey(key));
    transaction.set(key, encodePresence(runtime, incarnation, version));
  });
}

/** What a node shows at one moment. */
export interface SignOfLife {
  /** Changes as long as the node lives. */
  readonly text: string;
  /** A node whose sign stays the same for this long is gone: all its leases have expired meanwhile. 0 for one that has left. */
  readonly micros: Micros;
}

export const signOf = ({ life, version, micros }: PresenceRecord): SignOfLife => ({ text: `${life}.${version}`, micros });

/**
 * Reads what a node shows. Undefined when nothing can be concluded: nodes of the version before write no presence. The lease of an actor
 * stands in for it, and a node without actors has none. Errors: `corrupted`.
 */
export async function readSign(
  transaction: ReadTransaction,
  node: NodeId,
  record: NodeRecord | undefined,
): Promise<SignOfLife | undefined> {
  if (record?.status !== 'active') return { text: 'gone', micros: 0 };
  const presence = presenceRecord.decode(await transaction.get(registryKeys.presence(node)), node);
  if (presence !== undefined && presence.life >= record.life) {
    return signOf(presence);
  }
  const { begin, end } = registryKeys.heldBy(node);
  const [held] = await readRange(transaction, begin, end, 1);
  if (held === undefined) return undefined;
  const actor = parseActorKey(heldActorName(fromUtf8(held.key), node)).key;
  const lease = leaseRecord.decode(await transaction.get(registryKeys.lease(actor)), actor);
  return lease === undefined ? undefined : { text: `${actor} ${lease.token}.${lease.version}`, micros: lease.micros };
}

interface Seen {
  readonly text: string;
  /** When this node has read the sign first, and the database version of that read. */
  readonly sinceMicros: Micros;
  readonly sinceVersion: number;
  /** The node has shown another sign before. */
  readonly changed: boolean;
}

/** Counts for how long nodes have shown the same sign. */
export class SilenceJudge {
  readonly #clock: Clock;
  readonly #seen = new Map<NodeId, Seen>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Takes note of a sign that was read at this database version. `gone`: it has been the same for long enough. `alive`: it has changed since the first look, or
   * nothing can be concluded.
   */
  judge(node: NodeId, sign: SignOfLife | undefined, version: number): 'gone' | 'alive' | 'undecided' {
    const now = this.#clock.monotonicMicros();
    if (sign === undefined) return 'alive';
    const { text, micros } = sign;
    const before = this.#seen.get(node);
    const entry = before?.text === text ? before : { text, sinceMicros: now, sinceVersion: version, changed: before !== undefined };
    this.#seen.set(node, entry);
    if (now - entry.sinceMicros >= micros) return 'gone';
    return entry.changed ? 'alive' : 'undecided';
  }

  /** The newest database version at which some node has changed its sign, as far as known. */
  get changedVersion(): number {
    return Math.max(0, ...[...this.#seen.values()].map(({ sinceVersion }) => sinceVersion));
  }

  /** Forgets all nodes but these. */
  keep(nodes: ReadonlySet<NodeId>): void {
    for (const node of this.#seen.keys()) if (!nodes.has(node)) this.#seen.delete(node);
  }

  /** Begins anew. Needed when the database did not answer: nobody could show anything then. */
  reset(): void {
    this.#seen.clear();
  }
}
