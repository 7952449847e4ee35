/**
 * When a failover is reported as done, nothing is placed on the failed registration of the node any more. The checker judges only claims
 * that certainly still exist. A claim that was being released, moved, taken over or swept may have ended without an event, because the node
 * that ended it died or never got the response.
 */
import type { TraceEvent } from '../../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type Checker, type Invariant } from '../../../src/core/invariant.js';

interface Claim {
  readonly node: string;
  /** Number of the node's registration. */
  readonly nodeLife: number;
  readonly token: number;
  readonly event: number;
}

class FailoverIsExecutedChecker implements Checker {
  comparisons = 0;
  /** Number of the current registration of each node. */
  readonly #registrations = new Map<string, number>();
  /** Claims that certainly exist. */
  readonly #claims = new Map<string, Claim>();
  /** The token that a failover has last freed. A paused node reports its claim after that. */
  readonly #freed = new Map<string, number>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    switch (body.type) {
      case 'node.register':
        this.#registrations.set(event.node, body.nodeLife);
        this.#dropEarlierClaims(event.node, body.nodeLife);
        return undefined;
      case 'claim.commit': {
        const nodeLife = this.#registrations.get(event.node);
        const knownToken = this.#claims.get(body.actor)?.token ?? this.#freed.get(body.actor) ?? 0;
        if (nodeLife === undefined || knownToken >= body.token) return undefined;
        this.#claims.set(body.actor, { node: event.node, nodeLife, token: body.token, event: event.index });
        return undefined;
      }
      case 'claim.read':
        // From now on another node may hold it.
        if (body.owner !== null && body.owner !== event.node && body.decision !== 'existing') this.#claims.delete(body.actor);
        return undefined;
      case 'trouble.begin':
        // A failover leaves a damaged record to the next call of its actor.
        if (body.causes.includes('damaged-record')) this.#claims.clear();
        return undefined;
      case 'failover.free':
      case 'failover.actor':
        this.#freed.set(body.actor, body.token);
        this.#claims.delete(body.actor);
        return undefined;
      case 'activate.fail':
      case 'activate.drop':
      case 'deactivate.start':
      case 'migrate.prepare':
      case 'claim.release':
      case 'node.sweep':
        this.#claims.delete(body.actor);
        return undefined;
      case 'failover.done': {
        const { member, nodeLife } = body;
        this.comparisons++;
        const remaining = [...this.#claims].find(([, claim]) => claim.node === member && claim.nodeLife === nodeLife);
        if (remaining === undefined) return undefined;
        const [actor, { token, event: claimed }] = remaining;
        return violationAt(
          event,
          `no actor is placed on registration ${nodeLife} of ${member} when its failover is done`,
          `${actor} is still placed there under token ${token}`,
          [event.node, member],
          [claimed],
        );
      }
      default:
        return undefined;
    }
  }

  /** A new registration sweeps the claims of earlier ones. If a response is lost, a swept claim has no event. */
  #dropEarlierClaims(node: string, nodeLife: number): void {
    for (const [actor, claim] of this.#claims) if (claim.node === node && claim.nodeLife < nodeLife) this.#claims.delete(actor);
  }
}

export const failoverIsExecuted: Invariant<EventBody> = {
  id: 'failover-is-executed',
  statement: 'A failover ends only after every actor of the failed node was freed for placement on another node.',
  kind: 'always',
  eventTypes: [
    'node.register',
    'claim.commit',
    'claim.read',
    'activate.fail',
    'activate.drop',
    'deactivate.start',
    'failover.free',
    'failover.actor',
    'migrate.prepare',
    'claim.release',
    'node.sweep',
    'failover.done',
    'trouble.begin',
  ],
  start: () => new FailoverIsExecutedChecker(),
};
