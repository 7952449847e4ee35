/**
 * Which clock leases are counted on. Nodes share no clock: wall clocks jump, and database versions jump too (a recovery of FoundationDB
 * advances them by about a hundred seconds, and the embedded store counts commits). So no node compares its time with another node's.
 * Holders and challengers both count durations on their own monotonic clocks:
 *
 * - The holder serves until `start + lease - grace - skew`, where `start` was read *before* it sent the claim or renewal that
 *   committed. A renewal whose result is unknown extends nothing.
 * - A challenger takes the actor over after it has seen the same (token, version) of the lease for the duration `lease`, counted from
 *   *after* its first read returned. The claiming transaction has the lease in its conflict set and must read that same version.
 *
 * Proof: let the holder's last renewal write version v. It was sent after `start`, and nobody can read v before it is written. So the
 * challenger starts to count after the holder did, and counts longer by grace + skew. The holder therefore stops before the challenger
 * starts, as long as their monotonic clocks differ by less than grace + skew during one lease. Clock offsets, jumps of wall clocks, message
 * delays and slow reads only delay the challenger. A paused holder stops at its next look at the clock, which comes before every
 * invocation, commit and answer. A commit that was under way during the pause is refused by its fence, which does not depend on time.
 *
 * Assumption: a monotonic clock continues while its process is stopped. The clock of a suspended machine (a closed laptop, a frozen virtual
 * machine) may not. Such a holder may answer reads from outdated memory until its next commit or renewal is refused. It cannot write.
 *
 * Cost: a challenger that has not read the lease before waits for a whole lease.
 *
 * Failover need not watch every lease. The record of a node says when an incarnation has ended: it is marked as failed, or a later one has
 * registered. Every claim and renewal reads that record in its own transaction, after `start`. So whatever term the incarnation still gets, its
 * `start` comes before the end was written. A node that counts the duration `lease` from after it read of the end counts longer than the
 * holder, by the proof above. `term-stamps.ts` lets it begin to count earlier.
 */
import type { Clock, Micros, NodeId } from '../../core/ports.js';
import type { KelpieConfig } from '../settings/config.js';
import type { ActorKey } from '../values/ids.js';
import { NODES_MAX } from '../settings/limits.js';
import { dropOldest } from '../primitives/oldest.js';
import type { Lease } from '../storage/records.js';
import { REAL_CAPACITIES } from '../settings/capacities.js';

/** The clock that the term of a holder counts on. */
export const termNow = (clock: Clock): Micros => clock.monotonicMicros();

/** When a term that began at `startMicros` ends. */
export const termEnd = (startMicros: Micros, config: KelpieConfig): Micros =>
  startMicros + config.leaseMicros - config.leaseGraceMicros - config.leaseSkewMicros;

interface Observed {
  readonly token: number;
  readonly version: number;
  readonly sinceMicros: Micros;
}

/** A remembered lease may be forgotten after this many lengths of a lease. Until then, a node that wants the actor can come back and take it. */
export const KEPT_LEASES = 2;

/** Judges the leases of other nodes for all actors. */
export class LeaseJudge {
  readonly #clock: Clock;
  readonly #max: number;
  /** In the order of their first reads. */
  readonly #observed = new Map<ActorKey, Observed>();
  /** Before this time no remembered lease may be forgotten. */
  #fullUntilMicros: Micros = 0;
  /** The incarnations that have ended, and since when this node knows it. */
  readonly #ended = new Map<NodeId, { readonly incarnation: number; readonly sinceMicros: Micros }>();

  constructor(clock: Clock, max = REAL_CAPACITIES.observedLeases) {
    this.#clock = clock;
    this.#max = max;
  }

  /** Leases that it remembers. */
  get size(): number {
    return this.#observed.size;
  }

  /**
   * Takes note of a lease that was just read. Returns how long it has been unchanged if that is long enough to take the actor over, else
   * undefined.
   */
  expired(actor: ActorKey, lease: Lease): Micros | undefined {
    const now = this.#clock.monotonicMicros();
    const observed = this.#observed.get(actor);
    if (observed === undefined || observed.token !== lease.token || observed.version !== lease.version) {
      this.#observed.delete(actor);
      // Beyond the limit, new leases wait for the old ones and not the other way round: otherwise none would be remembered long enough.
      if (this.#hasRoom(now, lease)) this.#observed.set(actor, { token: lease.token, version: lease.version, sinceMicros: now });
      return undefined;
    }
    const unchanged = now - observed.sinceMicros;
    return unchanged >= lease.micros ? unchanged : undefined;
  }

  /** The lease need not be remembered. */
  forget(actor: ActorKey): void {
    this.#observed.delete(actor);
  }

  /**
   * Takes note that an incarnation of a node was just read to have ended, and all before it. Returns for how long this node has known that.
   * Leases of that length are over.
   */
  endedFor(node: NodeId, incarnation: number): Micros {
    const now = this.#clock.monotonicMicros();
    const known = this.#ended.get(node);
    if (known !== undefined && known.incarnation >= incarnation) return now - known.sinceMicros;
    this.#ended.delete(node);
    this.#ended.set(node, { incarnation, sinceMicros: now });
    dropOldest(this.#ended, NODES_MAX);
    return 0;
  }

  #hasRoom(now: Micros, { micros }: Lease): boolean {
    if (this.#observed.size >= this.#max && now >= this.#fullUntilMicros) {
      for (const [actor, { sinceMicros }] of this.#observed) {
        this.#fullUntilMicros = sinceMicros + KEPT_LEASES * micros;
        if (now < this.#fullUntilMicros) break;
        this.#observed.delete(actor);
      }
    }
    return this.#observed.size < this.#max;
  }
}
