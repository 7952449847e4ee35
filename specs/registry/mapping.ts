/**
 * One instance for each actor. It follows two nodes: the first one that claims the actor, and another one. All other nodes are the model's
 * rest. The actor decides which place each node gets.
 *
 * The event of a transaction follows its response, which may be late or missing. So changes of the placement are hidden steps, and their
 * events only check the state that they must have led to. Where the order matters, the database versions decide.
 */
import type { EventBody, KelpieEvent } from '../../src/kelpie/events/kelpie-events.js';
import { PLACED_TYPES, PlacedActors } from '../../src/kelpie/events/placed-actors.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { Mapping, Observation, Instances } from '../../src/core/mapping.js';
import { valueAt, orderOfTwo, type Projection, projectEvents, hashOf, type BodyOf, contains, stateIs, step } from '../projection.js';

const EVENT_TYPES = [
  ...PLACED_TYPES,
  'boot',
  'member.state',
  'member.deposed',
  'primary.view',
  'failover.free',
  'failover.actor',
  'forward',
  'activate.load',
  'activate.drop',
  'invoke.start',
  'commit.start',
  'lease.lost',
  'lease.expire-local',
  'deactivate.done',
] as const;
type Type = (typeof EVENT_TYPES)[number];

const PLACES = ['n1', 'n2'] as const;
type Place = (typeof PLACES)[number];

/** The possible observations of the node with this place. */
const observationsAt = (place: Place) =>
  ({
    register: step('RegisterNode', place),
    /** The process ended during its registration, which may have been committed. */
    mayRegister: { key: `maybe RegisterNode ${place}`, steps: [{ action: 'RegisterNode', args: [place] }], still: () => true },
    fail: step('Fail', place),
    /** A node that gave up its registration has nothing to end. */
    crash: {
      key: `Crash ${place}`,
      steps: [{ action: 'Crash', args: [place] }],
      still: (state) => valueAt(state, 'alive', place) === false,
    },
    claimed: step('ClaimDone', place),
    notFailed: stateIs(`${place} claims the actor and is not marked failed`, (state) => valueAt(state, 'status', place) !== 'Failed'),
    overCapacity: stateIs(`${place} has more actors than its capacity`, (state) => Number(valueAt(state, 'count', place)) > CAPACITY),
    wrongCount: stateIs(`${place} counts actors that are not placed on it`, (state) => {
      const placed = Number(valueAt(state, 'others', place)) + (state['place'] === place ? 1 : 0);
      return valueAt(state, 'count', place) !== placed;
    }),
    serves: stateIs(`${place} serves`, (state) => contains(state, 'serves', place)),
    stopped: stateIs(`${place} has stopped`, (state) => !contains(state, 'serves', place)),
    removed: stateIs(`nothing is placed on ${place}`, (state) => state['place'] !== place),
    mayBeSwept: stateIs(`${place} is marked failed and does not serve the actor`, (state) => {
      return valueAt(state, 'status', place) === 'Failed' && !contains(state, 'serves', place);
    }),
    forward: step('Forward', place),
  }) satisfies Readonly<Record<string, Observation>>;
type Observations = ReturnType<typeof observationsAt>;

/** Capacity of a node in the model. */
const CAPACITY = 2;

const OBSERVATIONS: Readonly<Record<Place, Observations>> = { n1: observationsAt('n1'), n2: observationsAt('n2') };
/** Excludes hidden steps with the actor while the instance catches up with the state of the nodes. */
const untouched = stateIs('no node has had the actor', (state) => {
  return state['claim'] === 'None' && PLACES.every((place) => !contains(state, 'known', place));
});
const atRest = stateIs('another node has the actor', (state) => state['place'] === 'Rest');

/** What is known of a node. */
interface Node {
  readonly name: string;
  /** Number of the latest registration, 0 for none. */
  registration: number;
  /** Database version of that registration. */
  registeredAt: number;
  /** The process is running. */
  up: boolean;
  /** The running process has registered. */
  hasRegistered: boolean;
  /** The registration was marked failed. */
  failed: boolean;
  /** Database version of the failure, -1 if unknown. */
  failedAt: number;
}

interface Actor {
  readonly instance: string;
  readonly slots: Map<string, Place>;
  /** Places for nodes that join later. */
  readonly free: Place[];
  /** Token of the newest known claim. */
  newest: number;
}

type ClaimBody = Extract<KelpieEvent, { readonly type: 'claim.commit' }>;

class Registry implements Projection<Type> {
  readonly #instances: Instances;
  readonly #nodes = new Map<string, Node>();
  readonly #actors = new Map<string, Actor>();
  readonly #placed = new PlacedActors();

  constructor(instances: Instances) {
    this.#instances = instances;
  }

  observe(body: BodyOf<Type>, event: TraceEvent): void {
    const { node } = event;
    const countMax = this.#placed.observe(event);
    if (body.type === 'claim.release' && countMax !== undefined && body.count > countMax) {
      this.#see(body.actor, node, (seen) => seen.wrongCount);
    }
    switch (body.type) {
      case 'boot':
        this.#node(node).up = true;
        return;
      case 'node.register':
        return this.#registered(this.#node(node), body.nodeLife, body.version);
      case 'member.state':
        return body.to === 'failed' ? this.#failed(body.member, body.nodeLife, body.version) : undefined;
      case 'member.deposed':
        return this.#failed(node, body.nodeLife, -1);
      case 'primary.view':
        for (const { node: member, nodeLife, state } of body.members) if (state === 'failed') this.#failed(member, nodeLife, -1);
        return;
      case 'failover.free':
      case 'failover.actor':
        return this.#swept(body);
      case 'forward':
        // A node that is asked to place the actor need not have had it before.
        return body.place ? undefined : this.#see(body.actor, body.to, (seen) => seen.forward);
      default:
        this.#actorEvent(node, body);
    }
  }

  #actorEvent(node: string, body: KelpieEvent & { readonly actor: string }): void {
    switch (body.type) {
      case 'claim.read':
        return void this.#actor(body.actor, node);
      case 'claim.commit':
        return this.#claimed(node, body.actor, body.token, body);
      case 'activate.load':
        // The target of a migration reports the claim that the source made for it.
        return this.#claimed(node, body.actor, body.token);
      case 'invoke.start':
      case 'commit.start':
        return this.#see(body.actor, node, (seen) => seen.serves);
      case 'lease.lost':
      case 'lease.expire-local':
      case 'deactivate.done':
      case 'activate.drop':
        if (body.token !== this.#actors.get(body.actor)?.newest) return;
        return this.#see(body.actor, node, (seen) => seen.stopped);
      case 'migrate.prepare':
      case 'migrate.transfer':
        return;
      case 'claim.release': {
        const actor = this.#actors.get(body.actor);
        if (actor === undefined || body.token < actor.newest) return;
        actor.newest = body.token;
        return this.#see(body.actor, node, (seen) => seen.removed);
      }
      default:
    }
  }

  #node(name: string): Node {
    return this.#nodes.getOrInsertComputed(name, () => ({
      name,
      registration: 0,
      registeredAt: -1,
      up: false,
      hasRegistered: false,
      failed: false,
      failedAt: -1,
    }));
  }

  /** The instance starts before the first claim is committed, so no node can have had the actor. */
  #actor(name: string, claimer: string): Actor {
    return this.#actors.getOrInsertComputed(name, () => {
      const actor: Actor = { instance: name, slots: new Map(), free: [...orderOfTwo(PLACES, name)], newest: 0 };
      this.#assign(actor, this.#node(claimer));
      const others = [...this.#nodes.values()].filter((node) => node.registration > 0 && node.name !== claimer);
      const other = others[(hashOf(name) >>> 1) % others.length];
      if (other !== undefined) this.#assign(actor, other);
      this.#instances.see(actor.instance, untouched);
      return actor;
    });
  }

  /** Assigns a place to the node, and brings the instance to the current state of the node. */
  #assign(actor: Actor, node: Node): void {
    const place = actor.free.shift();
    if (place === undefined) return;
    actor.slots.set(node.name, place);
    const { register, fail, crash } = OBSERVATIONS[place];
    if (node.registration === 0) return;
    this.#instances.see(actor.instance, register);
    if (node.failed) this.#instances.see(actor.instance, fail);
    if (!node.up || !node.hasRegistered) this.#instances.see(actor.instance, crash);
  }

  #see(name: string, node: string, observation: (seen: Observations) => Observation): void {
    const actor = this.#actors.get(name);
    const place = actor?.slots.get(node);
    if (actor !== undefined && place !== undefined) this.#instances.see(actor.instance, observation(OBSERVATIONS[place]));
  }

  /** Adds the observation to every instance that follows the node. */
  #seeAll(node: string, observation: (seen: Observations) => Observation): void {
    for (const { instance, slots } of this.#actors.values()) {
      const place = slots.get(node);
      if (place !== undefined) this.#instances.see(instance, observation(OBSERVATIONS[place]));
    }
  }

  #registered(node: Node, registration: number, version: number): void {
    // A process registers again only after its registration was marked failed.
    if (node.hasRegistered) this.#failed(node.name, node.registration, -1);
    const isNew = node.registration === 0;
    node.registration = registration;
    node.registeredAt = version;
    node.hasRegistered = true;
    node.failed = false;
    node.failedAt = -1;
    this.#seeAll(node.name, (seen) => seen.register);
    if (!isNew) return;
    for (const actor of this.#actors.values()) if (!actor.slots.has(node.name)) this.#assign(actor, node);
  }

  /** Ignores failures of earlier registrations. */
  #failed(name: string, registration: number, version: number): void {
    const node = this.#node(name);
    if (node.registration !== registration) return;
    node.failedAt = Math.max(node.failedAt, version);
    if (node.failed) return;
    node.failed = true;
    this.#seeAll(name, (seen) => seen.fail);
  }

  #claimed(name: string, key: string, token: number, commit?: ClaimBody): void {
    const actor = this.#actor(key, name);
    // The response is so late that another node was granted the actor since.
    if (token <= actor.newest) return;
    actor.newest = token;
    const place = actor.slots.get(name);
    if (place === undefined) return this.#instances.see(actor.instance, atRest);
    const node = this.#node(name);
    const version = commit?.version ?? -1;
    // The claim belongs to an earlier registration, and ended with the new one.
    if (version >= 0 && version < node.registeredAt) return;
    const { notFailed, claimed, overCapacity } = OBSERVATIONS[place];
    if (node.failedAt >= 0 && version > node.failedAt) this.#instances.see(actor.instance, notFailed);
    this.#instances.see(actor.instance, claimed);
    if (commit !== undefined && commit.count > commit.capacity) this.#instances.see(actor.instance, overCapacity);
  }

  #swept(body: Extract<KelpieEvent, { readonly type: 'failover.free' | 'failover.actor' }>): void {
    const actor = this.#actors.get(body.actor);
    if (actor === undefined || body.token < actor.newest || body.nodeLife !== this.#node(body.member).registration) return;
    // A paused node may still get the response to the claim that has ended here.
    if (body.type === 'failover.actor') actor.newest = body.token;
    this.#see(body.actor, body.member, (seen) => (body.type === 'failover.free' ? seen.mayBeSwept : seen.removed));
  }

  processEnded(name: string): void {
    const node = this.#nodes.get(name);
    if (node?.up !== true) return;
    const { hasRegistered } = node;
    node.up = false;
    node.hasRegistered = false;
    if (!hasRegistered) this.#seeAll(name, (seen) => seen.mayRegister);
    this.#seeAll(name, (seen) => seen.crash);
  }
}

export const mapping: Mapping<EventBody['type']> = {
  module: 'KelpieRegistry',
  hidden: [
    'ClaimRead',
    'ClaimCommit',
    'ClaimLost',
    'Reclaim',
    'Stop',
    'Release',
    'Sweep',
    'LeaseExpires',
    'RestClaims',
    'RestLoses',
    'OthersCome',
    'OthersGo',
    'HeartbeatRead',
    'HeartbeatWrite',
    'HeartbeatLost',
    'Suspect',
    'StepOut',
  ],
  ...projectEvents(EVENT_TYPES, (instances) => new Registry(instances)),
};
