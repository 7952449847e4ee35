/**
 * Lets the leases of a silent member run out while its failure is still being detected. Every transaction that gives a member a term, by a
 * claim or a renewal, also writes a new stamp under the member's name. So one read observes all its leases: as long as the stamp is the same,
 * each term began before that read returned, which is what the proof in `lease-judge.ts` needs.
 *
 * The write conflicts with no other claim or renewal, because they do not read the stamp. The leases of a member without a stamp count from
 * its failure.
 */
import type { Clock, Micros, NodeId, ReadTransaction, Transaction } from '../../core/ports.js';
import { KelpieError } from '../values/errors.js';
import { registryKeys } from '../storage/keys.js';
import { NODES_MAX } from '../settings/limits.js';
import { dropOldest } from '../primitives/oldest.js';
import { type TermStamp, termStampRecord } from '../storage/records.js';

export class TermStamps {
  readonly #clock: Clock;
  readonly #seen = new Map<NodeId, { readonly stamp: TermStamp; readonly sinceMicros: Micros }>();
  /** Undefined on a node without membership, whose stamps nobody would read. */
  #written: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Stamps all terms from now on. Earlier ones began before any stamp. */
  enable(): void {
    this.#written ??= 0;
  }

  /** Call it in each attempt of a transaction that gives this node a term, after the start of the term was read. */
  write(transaction: Transaction, node: NodeId, life: number): void {
    if (this.#written === undefined) return;
    this.#written += 1;
    transaction.set(registryKeys.termStamp(node), termStampRecord.encode({ life, number: this.#written }));
  }

  /** Reads the stamp of another node. Returns for how long this incarnation has certainly got no new term; 0 where that is unknown. */
  async unchangedFor(transaction: ReadTransaction, node: NodeId, life: number): Promise<Micros> {
    const stamp = await readStamp(transaction, node);
    if (stamp?.life !== life) return 0;
    const now = this.#clock.monotonicMicros();
    const seen = this.#seen.get(node);
    if (seen?.stamp.life === life && seen.stamp.number === stamp.number) return now - seen.sinceMicros;
    this.#seen.set(node, { stamp, sinceMicros: now });
    dropOldest(this.#seen, NODES_MAX);
    return 0;
  }
}

/** A damaged stamp counts as none, which only costs time. */
async function readStamp(transaction: ReadTransaction, node: NodeId): Promise<TermStamp | undefined> {
  try {
    return termStampRecord.decode(await transaction.get(registryKeys.termStamp(node)), node);
  } catch (error) {
    if (error instanceof KelpieError) return undefined;
    throw error;
  }
}
