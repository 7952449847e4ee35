/**
 * Counts the heartbeats that members have missed. A heartbeat counts as answered only by its acknowledgement, which proves both directions.
 * Only heartbeats that were sent can be missed, so a node that was paused suspects nobody afterwards.
 */
import type { NodeId } from '../../core/ports.js';
import { isCurrent, type Member, type View } from './view.js';

interface Peer {
  readonly life: number;
  /** The last heartbeat that the member acknowledged; before that, the last one sent when the count began. */
  acknowledged: number;
  answered: boolean;
  suspected: boolean;
}

export class Detector {
  readonly #peers = new Map<NodeId, Peer>();
  #sequence = 0;

  /** Number of the last heartbeat. */
  get sequence(): number {
    return this.#sequence;
  }

  /** Begins a round and returns the number of its heartbeats. */
  next(): number {
    this.#sequence += 1;
    return this.#sequence;
  }

  /** Counts for the current members except this node, and forgets all others. */
  watch(view: View, self: NodeId): void {
    const current = new Map(view.members.filter(isCurrent).map((member) => [member.node, member.life]));
    current.delete(self);
    for (const [node, { life }] of this.#peers) if (current.get(node) !== life) this.#peers.delete(node);
    for (const [node, life] of current) {
      if (this.#peers.has(node)) continue;
      this.#peers.set(node, { life, acknowledged: this.#sequence, answered: false, suspected: false });
    }
  }

  /** Counts anew. What an earlier incarnation of this node has missed says more about that incarnation than about the members. */
  restart(): void {
    for (const peer of this.#peers.values()) Object.assign(peer, { acknowledged: this.#sequence, answered: false });
  }

  acknowledge(node: NodeId, life: number, sequence: number): void {
    const peer = this.#peers.get(node);
    if (peer?.life !== life || sequence > this.#sequence || sequence < peer.acknowledged) return;
    peer.acknowledged = sequence;
    peer.answered = true;
  }

  /** Heartbeats in a row that this incarnation has not acknowledged. The current round does not count yet. */
  missed({ node, life }: Pick<Member, 'node' | 'life'>): number {
    const peer = this.#peers.get(node);
    return peer?.life === life ? Math.max(0, this.#sequence - 1 - peer.acknowledged) : 0;
  }

  /** Whether the member has acknowledged a heartbeat and has missed fewer than `missedMax` since. */
  reaches(member: Pick<Member, 'node' | 'life'>, missedMax: number): boolean {
    const peer = this.#peers.get(member.node);
    return peer?.life === member.life && peer.answered && this.missed(member) < missedMax;
  }

  /** Records whether the member is suspected. Returns whether that has changed. */
  suspect({ node, life }: Pick<Member, 'node' | 'life'>, suspected: boolean): boolean {
    const peer = this.#peers.get(node);
    if (peer?.life !== life || peer.suspected === suspected) return false;
    peer.suspected = suspected;
    return true;
  }
}
