/**
 * Makes sure that a node and its peers use one database. Otherwise each would found a cluster, and the same actor would be active in both.
 *
 * A node asks each peer which registration of the asker it finds. The name of a registration is random and new at each start, so this also tells
 * a store from its copy. Of two nodes that differ, the one that has served for less time stops. That one has started later, so it is still asking.
 *
 * There are two exceptions. A node whose store has no actor yet stops for one whose store has some. So does a node that has lost its store: it
 * has started without actors and has never seen its peer, whose store has actors and an earlier registration of it.
 */
import type { Micros, NodeId, ReadTransaction, Timer } from '../../core/ports.js';
import { SECOND } from '../../core/time.js';
import { isObject } from '../../core/values.js';
import type { Rpc } from '../calls/rpc.js';
import type { NodeAccess, NodeService } from '../node-service.js';
import { readNode } from '../ownership/registry-reads.js';
import type { Runtime } from '../runtime.js';
import { registryKeys } from '../storage/keys.js';
import type { NodeRecord } from '../storage/records.js';
import { inTransaction, readRange } from '../storage/store.js';
import { KelpieError } from '../values/errors.js';
import type { Json } from '../values/json.js';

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
  /** Undefined until the store has been read. */
  #hadActors: boolean | undefined;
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
      const asked = Promise.all([this.#readHadActors(access.runtime), ...this.#peers.map((peer) => this.#check(access, peer))]);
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
    const found: Partial<Readonly<Record<'boot' | 'servedMicros' | 'hadActors' | 'hasActors' | 'ownBoot', unknown>>> =
      reply.kind === 'reply' && isObject(reply.body) ? reply.body : {};
    if (typeof found.servedMicros !== 'number') return 'unknown';
    const own = await registrationOf(runtime, node);
    // This node or a namesake has registered meanwhile, so the peer may have read either registration.
    if (own?.life !== incarnation) return 'unknown';
    if (own.boot === found.boot) return 'same';
    const ofPeer = await registrationOf(runtime, peer);
    const hadActors = await this.#readHadActors(runtime);
    const hasActors = hadActors === true || (await readHasActors(runtime));
    if (ofPeer === undefined || hadActors === undefined || hasActors === undefined) return 'unknown';
    // Both must come to the same conclusion.
    if (found.hasActors === !hasActors) return hasActors ? 'prevails' : 'yields';
    if (!hadActors && ofPeer === null && found.hadActors === true && found.boot !== null) return 'yields';
    if (hadActors && ofPeer !== null && ofPeer.boot !== found.ownBoot && found.hadActors === false && found.boot === null)
      return 'prevails';
    return servedMicros > found.servedMicros ? 'prevails' : 'yields';
  }

  async #respond(asker: NodeId): Promise<Json> {
    const runtime = this.#runtime;
    if (runtime === undefined || this.#isStopped || this.yieldedTo !== undefined) return null;
    const found = await registrationOf(runtime, asker);
    const hadActors = await this.#readHadActors(runtime);
    const own = await registrationOf(runtime, runtime.node);
    const hasActors = hadActors === true || (await readHasActors(runtime));
    if (found === undefined || hadActors === undefined || hasActors === undefined || own === undefined) return null;
    return { boot: found?.boot ?? null, servedMicros: this.#servedMicros(runtime), hadActors, hasActors, ownBoot: own?.boot ?? null };
  }

  async #readHadActors(runtime: Runtime): Promise<boolean | undefined> {
    const found = this.#hadActors ?? (await readHasActors(runtime));
    return (this.#hadActors ??= found);
  }

  #servedMicros({ platform }: Runtime): Micros {
    return this.#servesSinceMicros === undefined ? 0 : platform.clock.monotonicMicros() - this.#servesSinceMicros;
  }
}

/** Every actor that was ever active has a lease. */
function readHasActors(runtime: Runtime): Promise<boolean | undefined> {
  const { begin, end } = registryKeys.leases;
  return lookUp(runtime, 'actors', async (snapshot) => (await readRange(snapshot, begin, end, 1)).length > 0);
}

/** Undefined if it cannot be read now. */
async function lookUp<T>(runtime: Runtime, what: string, read: (snapshot: ReadTransaction) => Promise<T>): Promise<T | undefined> {
  try {
    return (await inTransaction(runtime, `look-up of ${what}`, ({ snapshot }) => read(snapshot))).value;
  } catch (error) {
    if (!(error instanceof KelpieError)) throw error;
    runtime.emitter.workFailed('membership', error);
    return undefined;
  }
}

/** Null if there is none. */
const registrationOf = (runtime: Runtime, node: NodeId): Promise<NodeRecord | null | undefined> =>
  lookUp(runtime, `node ${node}`, async (snapshot) => (await readNode(snapshot, node)) ?? null);

export { PAUSE_MICROS as STORE_CHECK_PAUSE_MICROS };
