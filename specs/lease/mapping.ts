/**
 * One instance for the lease of each actor. The model has two nodes. A node that claims the actor gets the place of one that is no longer
 * involved. The actor decides which place is assigned first, because one of the model's nodes has a fast clock. The response to a renewal
 * is no step after the node has stopped serving.
 */
import type { TraceEvent } from '../../src/core/trace.js';
import type { Mapping, Observation, Instances } from '../../src/core/mapping.js';
import {
  valueAt,
  orderOfTwo,
  type Projection,
  projectEvents,
  type BodyOf,
  stateIs,
  restart,
  type NodeSlot,
  slotOf,
  step,
} from '../projection.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';

const EVENT_TYPES = [
  'boot',
  'claim.commit',
  'invoke.start',
  'commit.start',
  'lease.renew',
  'lease.lost',
  'lease.expire-local',
  'deactivate.done',
  'activate.drop',
  'activate.fail',
] as const;
type Type = (typeof EVENT_TYPES)[number];

const PLACES = ['n1', 'n2'] as const;
type Place = (typeof PLACES)[number];

/** A node in its place. */
interface Slot extends NodeSlot {
  readonly place: Place;
  /** Token under which it serves, 0 for none. */
  token: number;
}

interface Lease {
  readonly instance: string;
  readonly slots: Map<Place, Slot>;
  /** Token of the newest known claim, and its node. */
  newest: number;
  holder: string;
}

const serving = (place: Place): Observation => stateIs(`${place} serves`, (state) => valueAt(state, 'phase', place) === 'Serving');
/** A paused holder that resumes too late has already stopped in the model. */
const stopped = (place: Place): Observation => ({
  key: `Stop ${place}`,
  steps: [{ action: 'Stop', args: [place] }],
  still: (state) => valueAt(state, 'phase', place) === 'Stopped',
});
/** A newer token was granted. */
const isFormerHolder = (place: Place): Observation =>
  stateIs(`${place} is a former holder`, (state) => valueAt(state, 'newest', place) === false);
const sameToken = (a: Place, b: Place): Observation =>
  stateIs(`${a} and ${b} have the same token`, (state) => valueAt(state, 'newest', a) === true && valueAt(state, 'newest', b) === true);
/** The node neither holds the lease nor has a pending request for it. */
const uninvolved = (place: Place): Observation =>
  stateIs(
    `${place} is not involved`,
    (state) => valueAt(state, 'phase', place) === 'Idle' && valueAt(state, 'op', place) === 'None' && state['holder'] !== place,
  );

class Leases implements Projection<Type> {
  readonly #instances: Instances;
  readonly #leases = new Map<string, Lease>();

  constructor(instances: Instances) {
    this.#instances = instances;
  }

  observe(body: BodyOf<Type>, { node }: TraceEvent): void {
    if (body.type === 'boot') return restart(this.#instances, this.#leases.values(), node);
    if (body.type === 'claim.commit') return this.#claimed(this.#lease(body.actor), node, body.token);
    const lease = this.#leases.get(body.actor);
    const slot = lease === undefined ? undefined : slotOf(lease.slots, node);
    if (lease === undefined || slot === undefined || slot.token === 0) return;
    if ('token' in body && body.token !== slot.token) return;
    const see = (observation: Observation): void => this.#instances.see(lease.instance, observation);
    switch (body.type) {
      case 'invoke.start':
      case 'commit.start':
        return see(serving(slot.place));
      case 'lease.renew':
        return see(step('RenewDone', slot.place));
      case 'lease.lost': {
        // With an unchanged token the lease was not lost to another claim. The registration of the node was marked failed.
        const refused = body.newestToken !== slot.token;
        slot.token = 0;
        return see(refused ? step('RenewRefused', slot.place) : stopped(slot.place));
      }
      case 'lease.expire-local':
      case 'deactivate.done':
      case 'activate.drop':
      case 'activate.fail':
        slot.token = 0;
        return see(stopped(slot.place));
      default:
    }
  }

  #lease(actor: string): Lease {
    return this.#leases.getOrInsertComputed(actor, () => ({ instance: actor, slots: new Map(), newest: 0, holder: '' }));
  }

  #claimed(lease: Lease, node: string, token: number): void {
    const { instance, newest, holder } = lease;
    // The response is so late that another node was granted the lease since.
    if (token < newest) return;
    const slot = slotOf(lease.slots, node) ?? this.#assign(lease, node);
    if (slot === undefined) return this.#instances.leave(instance, 'three nodes may act as the holder of one lease');
    this.#instances.see(instance, step('AcquireDone', slot.place));
    slot.token = token;
    lease.newest = token;
    lease.holder = node;
    const before = slotOf(lease.slots, holder);
    if (before === undefined || before === slot) return;
    if (token === newest) this.#instances.see(instance, sameToken(before.place, slot.place));
    else if (before.token !== 0) this.#instances.see(instance, isFormerHolder(before.place));
  }

  /** Assigns a free place, or that of a node that does not serve and was not the last holder. */
  #assign(lease: Lease, node: string): Slot | undefined {
    const order = orderOfTwo(PLACES, lease.instance);
    let place = order.find((one) => !lease.slots.has(one));
    if (place === undefined) {
      const other = [...lease.slots.values()].find((slot) => slot.node !== lease.holder && slot.token === 0);
      if (other === undefined) return undefined;
      place = other.place;
      if (other.down) this.#instances.see(lease.instance, step('Restart', place));
      this.#instances.see(lease.instance, uninvolved(place));
    }
    const slot: Slot = { node, place, token: 0, down: false };
    lease.slots.set(place, slot);
    return slot;
  }

  processEnded(node: string): void {
    for (const lease of this.#leases.values()) {
      const slot = slotOf(lease.slots, node);
      if (slot === undefined || slot.down) continue;
      slot.down = true;
      slot.token = 0;
      this.#instances.see(lease.instance, step('Crash', slot.place));
    }
  }
}

export const mapping: Mapping<EventBody['type']> = {
  module: 'KelpieLease',
  hidden: [
    'See',
    'AcquireSend',
    'AcquireCommit',
    'AcquireFail',
    'RenewSend',
    'RenewCommit',
    'RenewFail',
    'Release',
    'Evict',
    'End',
    'Pause',
    'Resume',
    'Tick',
  ],
  ...projectEvents(EVENT_TYPES, (instances) => new Leases(instances)),
};
