/**
 * Decides from the trace whether a healed cluster has converged. It has not while an operation has no answer, while an actor that is called
 * is active nowhere, or, in clusters with a membership service, while a node is not a member although it tries to join.
 */
import type { NodeId } from '../../../src/core/ports.js';
import type { KelpieEvent, OperationEvent } from '../../../src/kelpie/events/kelpie-events.js';
import type { TraceEvent, WorldEvent } from '../../../src/core/trace.js';

interface Open {
  readonly what: string;
  readonly sinceMicros: number;
}

const MICROS_PER_SECOND = 1_000_000;

/** Enough for a node to join a healed cluster, also where it has to take the cluster over. */
const JOIN_MICROS = 30 * MICROS_PER_SECOND;

export class ClusterConvergence {
  readonly #operations = new Map<string, Open>();
  /** The requests without an answer, by id. */
  readonly #called = new Map<string, { readonly actor: string; readonly client: NodeId }>();
  readonly #holders = new Map<string, { readonly node: NodeId; readonly token: number }>();
  /** The running nodes and whether they are members of the cluster. */
  readonly #standings = new Map<NodeId, 'outside' | 'member' | 'refused'>();
  /** Nodes that have ended because a healed cluster did not let them join. */
  readonly #lockedOut = new Set<NodeId>();
  #healedMicros = Number.POSITIVE_INFINITY;
  #hasMembership = false;
  /** The primary of the newest term, while its process lives. */
  #primary: { readonly node: NodeId; readonly term: number } | undefined;
  #termMax = 0;
  readonly #targetActor: string | undefined;
  #claimedLast = '';

  /** @param targetActor the actor whose holder has the role `lease-holder`, as `namespace:id`; the one claimed last when left out. */
  constructor(targetActor?: string) {
    this.#targetActor = targetActor;
  }

  observe(event: TraceEvent): void {
    const body = event.body as KelpieEvent | OperationEvent | WorldEvent;
    switch (body.type) {
      case 'op.invoke':
        this.#operations.set(body.op, { what: `${body.kind} ${body.op} of ${body.client}`, sinceMicros: event.at });
        return;
      case 'op.ok':
      case 'op.fail':
      case 'op.info':
        this.#operations.delete(body.op);
        return;
      case 'client.invoke':
        this.#called.set(body.request, { actor: body.actor, client: event.node });
        return;
      case 'client.answer':
        this.#called.delete(body.request);
        return;
      case 'claim.commit':
        this.#holders.set(body.actor, { node: event.node, token: body.token });
        this.#claimedLast = body.actor;
        return;
      case 'claim.release':
        if (this.#holders.get(body.actor)?.token === body.token) this.#holders.delete(body.actor);
        return;
      case 'node.register':
        this.#standings.set(event.node, 'outside');
        return;
      case 'member.join':
        this.#hasMembership = true;
        this.#standings.set(event.node, 'member');
        return;
      case 'member.join-fail':
        this.#standings.set(event.node, 'refused');
        if (event.at >= this.#healedMicros + JOIN_MICROS) this.#lockedOut.add(event.node);
        return;
      case 'phase':
        if (body.phase === 'chaos') this.#healedMicros = Number.POSITIVE_INFINITY;
        if (body.phase === 'heal') this.#healedMicros = event.at;
        return;
      // A primary that never got the answer to its election emits only `primary.view`.
      case 'primary.elect':
      case 'primary.takeover':
      case 'primary.view':
        if (body.term < this.#termMax) return;
        this.#termMax = body.term;
        this.#primary = { node: event.node, term: body.term };
        return;
      case 'primary.stepdown':
        // The event may be late and concern an older term.
        if (this.#primary?.term === body.term) this.#primary = undefined;
        return;
      case 'boot':
      case 'exit':
      case 'kill':
        this.#standings.delete(event.node);
        // After a restart the node must be elected again.
        if (this.#primary?.node === event.node) this.#primary = undefined;
        return;
      default:
        return;
    }
  }

  pending(): readonly string[] {
    const operations = [...this.#operations.values()].map(
      ({ what, sinceMicros }) => `${what} began at ${Math.floor(sinceMicros / MICROS_PER_SECOND)} s and has no response`,
    );
    // The actors that are active nowhere, each with the clients that wait for it.
    const unheld = new Map<string, Set<NodeId>>();
    for (const { actor, client } of this.#called.values()) {
      if (this.#holders.has(actor)) continue;
      unheld.set(actor, (unheld.get(actor) ?? new Set()).add(client));
    }
    const outside = this.#hasMembership ? [...this.#standings].filter(([, standing]) => standing !== 'member') : [];
    return [
      ...operations,
      ...[...unheld].map(([actor, clients]) => `${actor} is called by ${[...clients].join(', ')} but active on no node`),
      ...[...this.#lockedOut].map((node) => `${node} has given up joining the healed cluster`),
      ...outside.map(
        ([node, standing]) => `${node} runs but is not a member of the cluster${standing === 'refused' ? ': no member let it join' : ''}`,
      ),
    ];
  }

  role(name: string): NodeId | undefined {
    switch (name) {
      case 'lease-holder':
        return this.#holders.get(this.#targetActor ?? this.#claimedLast)?.node;
      case 'primary':
        return this.#primary?.node;
      default:
        return undefined;
    }
  }
}
