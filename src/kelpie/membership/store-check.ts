/**
 * Makes sure that a node and its peers use one database. Otherwise each would found a cluster, and the same actor would be active in both.
 *
 * A node asks each peer which registration of the asker it finds. The name of a registration is random and new at each start, so this also tells
 * a store from its copy. Of two nodes that differ, the one that has served for less time stops. That one has started later, so it is still asking.
 */
import type { Micros, NodeId, Timer } from '../../core/ports.js';
import { SECOND } from '../../core/time.js';
import { isObject } from '../../core/values.js';
import type { Rpc } from '../calls/rpc.js';
import type { NodeAccess, NodeService } from '../node-service.js';
import { readNode } from '../ownership/registry-reads.js';
import type { Runtime } from '../runtime.js';
import { inTransaction } from '../storage/store.js';
import { KelpieError } from '../values/errors.js';
import type { Json } from '../values/json.js';

/** Releases up to 0.7.0 do not respond to it. */
const REGISTRATION = 'registration';
/** How long a starting node waits for its peers. Their responses still count after that. */
const START_MICROS_MAX: Micros = SECOND;
const RESPONSE_MICROS_MAX: Micros = 5 * SECOND;
const PAUSE_MICROS: Micros = 2 * SECOND;

export class StoreCheck implements NodeService {
  readonly name = 'store-check';
  /** The peer for whose sake this node stops. */
  yieldedTo: NodeId | undefined;
  readonly #peers: readonly NodeId[];
  readonly #pauses = new Map<NodeId, Timer>();
  #runtime: Runtime | undefined;
  #servesSinceMicros: Micros | undefined;
  #isStopped = false;

  constructor(peers: readonly NodeId[]) {
    this.#peers = peers;
  }

  listen(rpc: Rpc): void {
    rpc.handle(REGISTRATION, (_, { from }) => this.#respond(from));
  }

  async prepare(access: NodeAccess): Promise<void> {
    const { platform, deadlines } = access.runtime;
    this.#runtime = access.runtime;
    await new Promise<void>((resolve, reject) => {
      const limit = deadlines.at(platform.clock.monotonicMicros() + START_MICROS_MAX, resolve);
      const asked = Promise.all(this.#peers.map((peer) => this.#check(access, peer)));
      asked.finally(() => limit.clear()).then(() => resolve(), reject);
    });
  }

  start({ runtime }: NodeAccess): void {
    this.#servesSinceMicros = runtime.platform.clock.monotonicMicros();
  }

  stop(): void {
    this.#isStopped = true;
    for (const pause of this.#pauses.values()) pause.cancel();
  }

  /** Resolves after the first attempt, and goes on until the peer has shown that it uses this database. */
  async #check(access: NodeAccess, peer: NodeId): Promise<void> {
    const { platform, emitter } = access.runtime;
    const found = await this.#compare(access, peer);
    if (found === 'same' || this.#isStopped) return;
    if (found !== 'unknown') emitter.emit({ type: 'node.other-store', member: peer, yields: found === 'yields' });
    if (found === 'yields') {
      this.yieldedTo ??= peer;
      return access.requestStop();
    }
    this.#pauses.set(
      peer,
      platform.clock.after(PAUSE_MICROS, () => void this.#check(access, peer)),
    );
  }

  async #compare({ runtime, rpc }: NodeAccess, peer: NodeId): Promise<'same' | 'unknown' | 'yields' | 'prevails'> {
    const { incarnation, node } = runtime;
    const servedMicros = this.#servedMicros(runtime);
    const patience = { micros: RESPONSE_MICROS_MAX, contactMicros: RESPONSE_MICROS_MAX, over: () => undefined };
    const reply = await rpc.request(peer, REGISTRATION, null, RESPONSE_MICROS_MAX, patience);
    const found: { readonly boot?: unknown; readonly servedMicros?: unknown } =
      reply.kind === 'reply' && isObject(reply.body) ? reply.body : {};
    if (typeof found.servedMicros !== 'number') return 'unknown';
    const own = await registrationOf(runtime, node);
    // This node or a namesake has registered meanwhile, so the peer may have read either registration.
    if (own?.life !== incarnation) return 'unknown';
    if (own.boot === found.boot) return 'same';
    return servedMicros > found.servedMicros ? 'prevails' : 'yields';
  }

  async #respond(asker: NodeId): Promise<Json> {
    const runtime = this.#runtime;
    if (runtime === undefined || this.#isStopped || this.yieldedTo !== undefined) return null;
    const found = await registrationOf(runtime, asker);
    return found === undefined ? null : { boot: found?.boot ?? null, servedMicros: this.#servedMicros(runtime) };
  }

  #servedMicros({ platform }: Runtime): Micros {
    return this.#servesSinceMicros === undefined ? 0 : platform.clock.monotonicMicros() - this.#servesSinceMicros;
  }
}

/** Null if there is none, and undefined if it cannot be read now. */
async function registrationOf(
  runtime: Runtime,
  node: NodeId,
): Promise<{ readonly boot: string; readonly life: number } | null | undefined> {
  try {
    const { value } = await inTransaction(runtime, `look-up of node ${node}`, ({ snapshot }) => readNode(snapshot, node));
    return value ?? null;
  } catch (error) {
    if (!(error instanceof KelpieError)) throw error;
    runtime.emitter.workFailed('membership', error);
    return undefined;
  }
}
