/**
 * Finds out for whom an actor waits, directly or through others, on any node. If one of those has a call in its mailbox, they all wait for each
 * other. This is edge chasing, after Chandy, Misra and Haas (1983).
 */
import type { Micros } from '../../core/ports.js';
import { findPlacement } from '../ownership/registry-reads.js';
import type { Runtime } from '../runtime.js';
import { KelpieError } from '../values/errors.js';
import { type ActorKey, parseActorKey } from '../values/ids.js';
import type { Rpc } from './rpc.js';

const AWAITS = 'awaits';
const RESPONSE_MICROS: Micros = 1_000_000;
/** A search ends after this many actors. A longer cycle lasts until a timeout. */
const ACTORS_MAX = 200;

export class WaitGraph {
  readonly #runtime: Runtime;
  readonly #rpc: Rpc;
  readonly #awaitedHere: (actor: ActorKey) => readonly ActorKey[] | undefined;

  /** @param awaitedHere the targets of the open calls of an operation; undefined for an actor that this node does not have. */
  constructor(runtime: Runtime, rpc: Rpc, awaitedHere: (actor: ActorKey) => readonly ActorKey[] | undefined) {
    this.#runtime = runtime;
    this.#rpc = rpc;
    this.#awaitedHere = awaitedHere;
    rpc.handle(AWAITS, (actor) => [...(awaitedHere(actor as ActorKey) ?? [])]);
  }

  /** Never rejects: an actor whose node does not respond counts as waiting for nobody. */
  async awaitedBy(actor: ActorKey): Promise<ReadonlySet<ActorKey>> {
    const found = new Set([actor]);
    for (let latest = [actor]; latest.length > 0 && found.size < ACTORS_MAX; ) {
      const awaited = await Promise.all(latest.map(async (one) => this.#awaitedHere(one) ?? this.#awaitedElsewhere(one)));
      latest = [...new Set(awaited.flat())].filter((one) => !found.has(one));
      for (const one of latest) found.add(one);
    }
    return found;
  }

  async #awaitedElsewhere(actor: ActorKey): Promise<readonly ActorKey[]> {
    try {
      const owner = (await findPlacement(this.#runtime, parseActorKey(actor)))?.node;
      if (owner === undefined || owner === this.#runtime.node) return [];
      const reply = await this.#rpc.request(owner, AWAITS, actor, RESPONSE_MICROS);
      return reply.kind === 'reply' && Array.isArray(reply.body) ? reply.body.map((one) => parseActorKey(one).key) : [];
    } catch (error) {
      if (error instanceof KelpieError) return [];
      throw error;
    }
  }
}
