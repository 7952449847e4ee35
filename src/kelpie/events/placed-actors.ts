/**
 * Follows from a trace which actors may be placed on each node: those that its process has claimed, or was chosen for, and is not known to
 * have released. Some changes have no event, because a node may die first, so there may be fewer.
 */
import type { EventBody } from './kelpie-events.js';
import type { TraceEvent } from '../../core/trace.js';

export const PLACED_TYPES = [
  'node.register',
  'claim.read',
  'claim.commit',
  'claim.release',
  'migrate.prepare',
  'migrate.transfer',
] as const satisfies readonly EventBody['type'][];

export class PlacedActors {
  readonly #nodes = new Map<string, Set<string>>();
  /** Of migrations, by their ids. A target may itself claim and release the actor before the move. */
  readonly #targets = new Map<string, string>();

  /** After a release: the most actors that can still be placed on the node. */
  observe({ node, body: anyBody }: TraceEvent): number | undefined {
    const body = anyBody as EventBody;
    switch (body.type) {
      case 'node.register':
        this.#nodes.delete(node);
        return undefined;
      case 'migrate.prepare':
        this.#targets.set(body.migration, body.to);
        this.#on(body.to).add(body.actor);
        return undefined;
      case 'migrate.transfer':
        this.#on(this.#targets.get(body.migration) ?? node).add(body.actor);
        return undefined;
      case 'claim.read':
        if (body.decision !== 'existing' && body.decision !== 'elsewhere') this.#on(node).add(body.actor);
        return undefined;
      case 'claim.commit':
        this.#on(node).add(body.actor);
        return undefined;
      case 'claim.release': {
        const placed = this.#on(node);
        placed.delete(body.actor);
        return placed.size;
      }
      default:
        return undefined;
    }
  }

  #on(node: string): Set<string> {
    let placed = this.#nodes.get(node);
    if (placed === undefined) this.#nodes.set(node, (placed = new Set()));
    return placed;
  }
}
