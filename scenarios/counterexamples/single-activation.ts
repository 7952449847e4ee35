/** Plays counterexamples of KelpieSingleActivation: three nodes, one actor, and a client for each node. */
import { KelpieNode } from '../../src/kelpie/node.js';
import { databaseErrorCode, type Micros, type NodeId, type Platform } from '../../src/core/ports.js';
import { Caller, directedActors } from './directed-actor.js';
import { commits, Departure, type Director, named, refusal, emits, type EventBody } from './director.js';
import type { Playback, Player } from './counterexample.js';
import { nodeNames } from './stage.js';
import { SECOND } from '../../src/core/time.js';
import type { CounterexampleStep } from '../../src/core/counterexample.js';

const NODES = nodeNames(3);
const LEASE_MICROS: Micros = 2 * SECOND;

/**
 * Leases are short, so that a held transaction outlives one: the database rejects transactions after five seconds. They are renewed late,
 * so that few renewals get between the steps. The node that a call reaches claims the actor itself.
 */
const CONFIG = {
  leaseMicros: LEASE_MICROS,
  leaseRenewMicros: 1_600_000,
  leaseGraceMicros: 200_000,
  leaseSkewMicros: 100_000,
  forwardMicros: 200_000,
  nodeListMicros: 0,
  suspectMicros: 0,
  placement: 'affinity',
} as const;

/** A node that claims the actor may have to wait until a lease expires. */
const CLAIM_MICROS: Micros = 3 * LEASE_MICROS;

/** Whether the node may claim the actor after this read. */
const mayClaim = (body: EventBody): boolean =>
  body.type === 'claim.read' && ['new', 'again', 'stale-life', 'takeover'].includes(body.decision);

class SingleActivationPlayback implements Playback {
  readonly #director: Director;
  readonly #callers: ReadonlyMap<NodeId, Caller>;
  /** Nodes that have a waiting call. */
  readonly #called = new Set<NodeId>();
  #holder: NodeId = 'nobody';
  /** Whether the holder failed to activate the actor, and no other node has claimed it since. */
  #holderFailed = false;

  constructor(director: Director, callers: ReadonlyMap<NodeId, Caller>) {
    this.#director = director;
    this.#callers = callers;
    // Without a partition, a node would forward calls to the holder instead of claiming the actor.
    director.partition();
    for (const node of NODES) this.#holdClaimsOnly(node);
  }

  /** Commits that are held when a node reads for its claim are signs of its life. The claim follows. */
  #holdClaimsOnly(node: NodeId): void {
    this.#director.once(node, mayClaim, () => {
      while (this.#director.release(node, 'commit'));
      this.#holdClaimsOnly(node);
    });
  }

  async take(step: CounterexampleStep, ahead: readonly CounterexampleStep[]): Promise<string> {
    const director = this.#director;
    const { action } = step;
    const node = named(action.args[0]);
    switch (action.name) {
      case 'ClaimRead': {
        this.#call(node, ahead);
        director.gate(node, 'reads');
        await director.until({ node, sees: mayClaim, withinMicros: CLAIM_MICROS });
        await director.untilWaits(node, 'commit');
        return `a call reaches ${node}, which reads placement and lease; its next commit is held`;
      }
      case 'ClaimCommit': {
        const next = ahead.find((later) => later.action.args[0] === node && later.action.name !== 'Claimed')?.action.name;
        director.gate(node, 'closed');
        if (next === 'ActivateFail') {
          director.failReads(node, databaseErrorCode.ioError);
          director.once(node, emits('activate.fail'), () => {
            director.failReads(node, undefined);
            director.gate(node, 'closed');
            // Otherwise the client would repeat its call, and the activation would succeed.
            if (!ahead.some((later) => later.action.name === 'ClaimRead')) director.isolate(callerOf(node));
          });
        }
        director.release(node, 'commit');
        await director.until({ node, sees: commits, departs: refusal });
        this.#holder = node;
        this.#holderFailed = false;
        return `the claim of ${node} is released`;
      }
      case 'Claimed':
        return `${node} learns of its grant`;
      case 'Activate': {
        director.gate(node, 'reads');
        await director.until({
          node,
          sees: emits('activate.done'),
          departs: (body) => (body.type === 'activate.fail' ? `${node} fails to activate the actor (${body.code})` : undefined),
        });
        // The call that caused the claim runs now, and its commit is held.
        if (writes(node, ahead)) await director.untilWaits(node, 'commit');
        return `${node} loads the actor and serves it; its commits are held`;
      }
      case 'ActivateFail': {
        director.gate(node, 'reads');
        await director.until({ node, sees: emits('activate.fail') });
        this.#holderFailed = node === this.#holder;
        return `the reads of ${node} for the actor fail`;
      }
      case 'StopServing': {
        this.#watch(ahead);
        await director.until({ node, sees: emits('lease.expire-local', 'deactivate.start', 'activate.drop') });
        return `renewals of ${node} are held until it stops by its own clock`;
      }
      case 'LeaseExpires': {
        const challenger = this.#watch(ahead);
        // A holder that still serves also renews. The step then tests that nobody takes its lease for expired.
        if (this.#serves(step)) director.gate(this.#holder, 'open');
        const otherwise = `${challenger} does not consider the lease of ${this.#holder} expired`;
        const sees = (body: EventBody): boolean => body.type === 'lease.judge-expired';
        await director.until({ node: challenger, sees, withinMicros: CLAIM_MICROS, otherwise });
        return `${challenger} considers the lease of ${this.#holder} expired`;
      }
      case 'WriteApply': {
        if (!director.release(node, 'commit')) throw new Departure(`${node} has no held commit`);
        await director.until({ node, sees: commits, departs: refusal });
        return `the held commit of ${node} is released`;
      }
      case 'Renew': {
        director.gate(node, 'open');
        await director.until({ node, sees: emits('lease.renew') });
        return `the lease renewal of ${node} is released`;
      }
      case 'Release': {
        director.gate(node, 'open');
        const body = await director.until({ node, sees: emits('claim.release', 'claim.release-void') });
        const found = body.type === 'claim.release' ? 'takes effect' : 'finds another claim and changes nothing';
        return `${node} gives the actor back: this ${found}`;
      }
      case 'Crash':
        director.world.kill(node, 'counterexample');
        this.#called.delete(node);
        return `${node} is killed`;
      default:
        throw new Error(`the player lists ${action.label} among its actions, and does not play it`);
    }
  }

  async showEffects(): Promise<void> {
    const director = this.#director;
    // During the partition, every node that believes to hold the actor serves it.
    if (!this.#holderFailed) {
      for (const node of NODES) if (director.world.isUp(node) && this.#called.has(node)) this.#callers.get(node)?.look();
    }
    await director.sleep(SECOND / 20);
    if (this.#holderFailed) {
      // A claim that is not released is renewed.
      director.gate(this.#holder, 'open');
      await director.sleep(2 * LEASE_MICROS);
    }
    director.releaseAll();
    // Calls every node now, and again when all old leases have expired.
    for (const pass of [0, 2 * LEASE_MICROS]) {
      await director.sleep(pass);
      for (const node of NODES) {
        if (!director.world.isUp(node)) continue;
        this.#callers.get(node)?.play(['SetState', 'PutKv']);
        this.#callers.get(node)?.look();
        await director.sleep(SECOND / 2);
      }
    }
    const deadline = director.world.now() + 30 * SECOND;
    while (director.world.now() < deadline && [...this.#callers.values()].some(({ idle }) => !idle)) await director.sleep(SECOND / 10);
  }

  end(): void {
    for (const caller of this.#callers.values()) caller.end();
  }

  /** Sends a call to the node, unless one waits there. The call writes if the counterexample has a write of the node. */
  #call(node: NodeId, ahead: readonly CounterexampleStep[]): void {
    if (this.#called.has(node)) return;
    this.#called.add(node);
    if (writes(node, ahead)) this.#callers.get(node)?.play(['SetState', 'PutKv']);
    else this.#callers.get(node)?.look();
  }

  /** Whether the holder is active in the model after this step. */
  #serves({ state }: CounterexampleStep): boolean {
    return (state['phase'] as Readonly<Record<string, string>>)[this.#holder] === 'Active';
  }

  /** Makes a node check the lease of the holder: the node that claims next, or any other node. */
  #watch(ahead: readonly CounterexampleStep[]): NodeId {
    const claims = ahead.find(({ action }) => action.name === 'ClaimRead')?.action.args[0];
    const challenger = claims === undefined ? (NODES.find((node) => node !== this.#holder) ?? this.#holder) : named(claims);
    this.#director.gate(challenger, 'reads');
    this.#call(challenger, ahead);
    return challenger;
  }
}

/** The client of this node. Client c1 runs the director. */
const callerOf = (node: NodeId): NodeId => `c${NODES.indexOf(node) + 2}`;

const writes = (node: NodeId, ahead: readonly CounterexampleStep[]): boolean =>
  ahead.some(({ action }) => action.name.startsWith('Write') && action.args[0] === node);

export const singleActivationPlayer: Player = {
  module: 'KelpieSingleActivation',
  nodes: NODES.length,
  actions: [
    'ClaimRead',
    'ClaimCommit',
    'Claimed',
    'Activate',
    'ActivateFail',
    'Renew',
    'WriteApply',
    'StopServing',
    'Release',
    'Crash',
    'LeaseExpires',
  ],
  serve: (platform: Platform) => new KelpieNode(platform, { config: CONFIG, actors: directedActors }).run(),
  begin() {
    const callers = new Map(NODES.map((node) => [node, new Caller(node)]));
    return {
      clients: [...callers.values()].map((caller) => (platform: Platform) => caller.run(platform)),
      play: (director) => new SingleActivationPlayback(director, callers),
    };
  },
};
