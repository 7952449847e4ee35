/**
 * Which node was granted each actor under which fencing token, and when the grant ended, by database version. The record may be incomplete:
 * a node that dies does not report its last steps.
 */
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';

export interface Grant {
  readonly token: number;
  readonly node: string;
  /** -1 if unknown. */
  readonly version: number;
  /** Index of its event. */
  readonly event: number;
}

/** The end of a grant: it was released, failed over or moved. */
export interface Removal {
  readonly token: number;
  /** Completes "the token was ...". */
  readonly how: string;
  /** -1 if unknown. */
  readonly version: number;
  /** Index of its event. */
  readonly event: number;
}

export interface ActorPlacements {
  /** In the order of their events. A token that two nodes were granted occurs twice. */
  readonly grants: Grant[];
  readonly removals: Map<number, Removal>;
}

export const PLACEMENT_TYPES = [
  'claim.commit',
  'claim.release',
  'failover.actor',
  'migrate.move',
] as const satisfies readonly EventBody['type'][];

export class PlacementTracker {
  readonly #actors = new Map<string, ActorPlacements>();

  of(actor: string): ActorPlacements {
    return this.#actors.getOrInsertComputed(actor, () => ({ grants: [], removals: new Map() }));
  }

  /** Returns what this event adds to the record. */
  observe(event: TraceEvent): { readonly actor: string; readonly grant?: Grant; readonly removal?: Removal } | undefined {
    const body = bodyOf(event);
    switch (body.type) {
      case 'claim.commit': {
        const { actor, token, version } = body;
        const grant = this.#grant(actor, { token, version, node: event.node, event: event.index });
        return grant === undefined ? undefined : { actor, grant };
      }
      case 'claim.release':
        return this.#remove(body.actor, {
          token: body.token,
          version: body.version,
          how: `released by ${event.node}`,
          event: event.index,
        });
      case 'failover.actor':
        return this.#remove(body.actor, {
          token: body.token,
          version: body.version,
          how: `taken from the failed node ${body.member}`,
          event: event.index,
        });
      case 'migrate.move': {
        const { actor, token, newToken, to, version } = body;
        const grant = this.#grant(actor, { token: newToken, version, node: to, event: event.index });
        const removed = this.#remove(actor, { token, version, how: `moved to ${to}`, event: event.index });
        return grant === undefined ? removed : { ...removed, grant };
      }
      default:
        return undefined;
    }
  }

  #grant(actor: string, grant: Grant): Grant | undefined {
    const { grants } = this.of(actor);
    const known = grants.findIndex(({ token, node }) => token === grant.token && node === grant.node);
    if (known >= 0 && grant.version < 0) return undefined;
    // The grantee may not know the version of its grant, while the node that moved the actor does.
    if (known >= 0) grants[known] = grant;
    else grants.push(grant);
    return grant;
  }

  #remove(actor: string, removal: Removal): { readonly actor: string; readonly removal: Removal } {
    this.of(actor).removals.set(removal.token, removal);
    return { actor, removal };
  }
}
