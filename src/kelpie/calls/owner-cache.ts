/** Remembers which nodes own the actors of recent calls, so that most calls need not ask the registry. */
import type { NodeId } from '../../core/ports.js';
import type { ActorKey } from '../values/ids.js';
import { dropOldest } from '../primitives/oldest.js';

/** Forgets the oldest entries beyond its limit. */
export class OwnerCache {
  readonly #max: number;
  readonly #nodes = new Map<ActorKey, NodeId>();

  constructor(max: number) {
    this.#max = max;
  }

  get size(): number {
    return this.#nodes.size;
  }

  get(actor: ActorKey): NodeId | undefined {
    return this.#nodes.get(actor);
  }

  /** An actor keeps its age when its owner changes. */
  set(actor: ActorKey, node: NodeId): void {
    this.#nodes.set(actor, node);
    dropOldest(this.#nodes, this.#max);
  }

  delete(actor: ActorKey): void {
    this.#nodes.delete(actor);
  }

  /** Forgets all actors of a node. */
  deleteNode(node: NodeId): void {
    for (const [actor, owner] of this.#nodes) if (owner === node) this.#nodes.delete(actor);
  }
}
