/** The steps of KelpieSingleActivation with their real nodes, tokens and versions. There is one instance for each actor. */
import type { LoggedStep, ValueMapping, ValueSteps } from '../../src/core/mapping.js';
import type { NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { type BodyOf, call, type Projection, projectEvents } from '../projection.js';
import { type ActorWrite, appliedCommitOf, DAMAGED, damagedActorOf, storeWitness, UNWITNESSED } from '../store-witness.js';

const EVENT_TYPES = [
  'database',
  'claim.read',
  'claim.commit',
  'claim.release',
  'activate.done',
  'activate.fail',
  'activate.drop',
  'deactivate.done',
  'invoke.start',
  'commit.start',
  'commit.done',
  'commit.fenced',
  'lease.renew',
  'lease.lost',
  'lease.expire-local',
  'lease.judge-expired',
  'failover.actor',
  'migrate.move',
] as const;
type Type = (typeof EVENT_TYPES)[number];

const NONE = 'None';
/** The decisions of `claim.read` after which the node writes its claim. */
const CLAIMING: ReadonlySet<string> = new Set(['new', 'again', 'stale-life', 'takeover']);

class Actor {
  readonly nodes = new Set<NodeId>();
  /** The version of the stored head. */
  commits = 0;
  /** The versions of the database at which it was granted, written or released, in order. */
  readonly #versions: number[] = [];

  /** Notes a write of the database, and returns its time. */
  written(version: number): number {
    if (this.#versions.at(-1) !== version) this.#versions.push(version);
    return this.timeOf(version);
  }

  /** Versions of the database outgrow TLC's integers. So those of the actor's writes become 2, 4, 6, and all between them 1, 3, 5. */
  timeOf(version: number): number {
    if (version < 0) return 0;
    const at = this.#versions.findLastIndex((one) => one <= version);
    return 2 * (at + 1) + (this.#versions[at] === version ? 0 : 1);
  }
}

class Activations implements Projection<Type> {
  readonly #steps: ValueSteps;
  readonly #actors = new Map<string, Actor>();
  #isWitnessed = false;

  constructor(steps: ValueSteps) {
    this.#steps = steps;
  }

  observe(body: BodyOf<Type>, event: TraceEvent): void {
    if (body.type === 'database') {
      const damaged = damagedActorOf(event);
      if (damaged !== undefined) return this.#steps.leave(damaged, DAMAGED);
      const commit = appliedCommitOf(event);
      this.#isWitnessed ||= commit !== undefined;
      for (const write of commit?.writes ?? []) this.#stored(write, commit?.writer ?? '', commit?.version ?? 0);
      return;
    }
    if (!this.#isWitnessed) return this.#steps.leave(body.actor, UNWITNESSED);
    const actor = this.#actor(body.actor, event.node);
    const n = event.node;
    const take = (...steps: readonly LoggedStep[]): void => this.#steps.take(body.actor, ...steps);
    switch (body.type) {
      case 'claim.read': {
        const { owner, token, leaseVersion, readVersion, decision } = body;
        take(call('Read', owner ?? NONE, token, actor.timeOf(readVersion)));
        if (CLAIMING.has(decision)) take(call('ClaimRead', n, token, leaseVersion), call('StaleRead', token, leaseVersion));
        return;
      }
      case 'lease.judge-expired':
        return take(...['LeaseExpires', 'StaleRead'].map((action) => call(action, body.token, body.leaseVersion ?? 0)));
      case 'claim.commit':
        return take(call('Claimed', n, body.token, actor.timeOf(body.version)));
      case 'activate.done':
        return take(call('Activate', n, body.token));
      case 'activate.fail':
        return take(call('ActivateFail', n), call('ClaimLost', n));
      case 'invoke.start':
        return take(call('Invoke', n, body.token));
      case 'commit.start':
        return take(call('WriteSend', n, body.token));
      case 'commit.done':
        return take(call('WriteDone', n, body.token, actor.timeOf(body.version)));
      case 'commit.fenced':
        return take(call('WriteFenced', n, body.token, body.newestToken));
      case 'lease.renew':
        return take(call('Renewed', n, body.token, body.leaseVersion));
      case 'lease.lost':
      case 'lease.expire-local':
      case 'deactivate.done':
      case 'activate.drop':
        return take(call('StopServing', n, body.token));
      case 'claim.release':
        return take(call('Released', n, body.token, actor.timeOf(body.version)));
      case 'failover.actor':
        return take(call('Released', body.member, body.token, actor.timeOf(body.version)));
      case 'migrate.move':
        take(call('Released', n, body.token, actor.timeOf(body.version)));
        return take(call('Moved', body.to, body.newToken, actor.timeOf(body.version)));
    }
  }

  processEnded(node: NodeId): void {
    for (const [name, { nodes }] of this.#actors) if (nodes.has(node)) this.#steps.take(name, call('Crash', node));
  }

  #stored({ actor: name, lease, placement, freed, head, isDamaged }: ActorWrite, writer: NodeId, version: number): void {
    const actor = this.#actor(name, writer);
    const take = (...steps: readonly LoggedStep[]): void => this.#steps.take(name, ...steps);
    if (isDamaged) return take(call('Store', false));
    // The resolution of a commit writes the head as it is.
    if (head !== undefined && (head?.version ?? 0) !== actor.commits) {
      actor.commits = head?.version ?? 0;
      take(call('WriteApply', writer, head?.token ?? 0, actor.written(version)));
    }
    if (lease === undefined && placement === null)
      return take(freed === undefined ? call('ReleaseNothing') : call('Sweep', freed, actor.written(version)));
    const { token = 0, version: leaseVersion = 0 } = lease ?? {};
    const holder = lease?.holder || NONE;
    if (placement === undefined) {
      if (lease !== undefined) take(call('Renew', holder, token, leaseVersion), call('Rewrite', holder, token, leaseVersion));
      return;
    }
    const at = actor.written(version);
    const state = { lease: { holder, version: leaseVersion } };
    const node = placement ?? freed ?? writer;
    this.#actor(name, node);
    if (placement === null) take({ ...call(node === writer ? 'Release' : 'Failover', node, token, at), state });
    else take({ ...(node === writer ? call('ClaimCommit', node, token, at) : call('Move', writer, node, token, at)), state });
  }

  #actor(name: string, node: NodeId): Actor {
    const actor = this.#actors.getOrInsertComputed(name, () => new Actor());
    actor.nodes.add(node);
    this.#steps.name(node);
    return actor;
  }
}

export const withValues: ValueMapping<EventBody['type']> = {
  witness: storeWitness,
  testimony: 'actors',
  ...projectEvents(EVENT_TYPES, (steps: ValueSteps) => new Activations(steps)),
};
