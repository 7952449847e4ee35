/**
 * The steps of KelpieSingleActivation in its state graph, with one instance for each actor. The model has two nodes. If both places are
 * assigned, another node gets the place of one that has stopped. The actor decides the order of the places, so that over many actors all
 * states are visited that differ only in the names of nodes. The model forgets old tokens, so what a node learns late about one is no step.
 */
import type { NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { Mapping, Observation, Instances } from '../../src/core/mapping.js';
import { orderOfTwo, valueAt, type Projection, projectEvents, type BodyOf, stateIs, step } from '../projection.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { withValues } from './values.js';

const EVENT_TYPES = [
  'claim.commit',
  'claim.release',
  'activate.load',
  'activate.done',
  'activate.fail',
  'activate.drop',
  'invoke.start',
  'commit.start',
  'lease.renew',
  'lease.lost',
  'lease.expire-local',
  'deactivate.done',
] as const;
type Type = (typeof EVENT_TYPES)[number];

const PLACES = ['n1', 'n2'] as const;
type Place = (typeof PLACES)[number];

const phaseIs = (key: string, place: Place, phases: readonly string[]): Observation =>
  stateIs(`${place} ${key}`, (state) => phases.includes(String(valueAt(state, 'phase', place))));

/** The possible observations of the node with this place. */
const observationsAt = (place: Place) => ({
  claimed: phaseIs('has claimed', place, ['Activating']),
  activate: step('Activate', place),
  invoke: step('Invoke', place),
  writeSend: step('WriteSend', place),
  /** The model does not contain a claim that was overtaken before its node had a place. */
  stop: {
    key: `StopServing ${place}`,
    steps: [{ action: 'StopServing', args: [place] }],
    still: (state) => valueAt(state, 'phase', place) === 'Idle',
  } satisfies Observation,
  failed: phaseIs('has failed to activate', place, ['Releasing', 'Idle']),
  /** Impossible in the correct model: a node that does not run the actor releases it. */
  leaks: stateIs(`${place} keeps an actor that it does not run`, (state) => {
    return valueAt(state, 'phase', place) === 'Releasing' && valueAt(state, 'token', place) === 1 && state['duty'] === 'Kept';
  }),
  released: phaseIs('has released', place, ['Idle', 'Stopping', 'Releasing', 'Activating']),
  crash: step('Crash', place),
});

/** No model allows it. */
const WITHOUT_CLAIM = stateIs('a node works under a token that it has not claimed', () => false);

type Observations = ReturnType<typeof observationsAt>;

const OBSERVATIONS: Readonly<Record<Place, Observations>> = {
  n1: observationsAt('n1'),
  n2: observationsAt('n2'),
};

/** A node in its place. */
interface Slot {
  readonly node: NodeId;
  readonly place: Place;
  /** Token of its newest claim. */
  token: number;
  /** State of this claim. */
  phase: 'claimed' | 'serving' | 'stopped';
  /** Number of renewals since the activation has failed. Undefined if it has not. */
  renewalsAfterFailure: number | undefined;
}

/** Renewals that may have been sent before the activation failed. */
const RENEWALS_IN_FLIGHT_MAX = 1;

class Actors implements Projection<Type> {
  readonly #instances: Instances;
  readonly #actors = new Map<string, Slot[]>();

  constructor(instances: Instances) {
    this.#instances = instances;
  }

  observe(body: BodyOf<Type>, { node }: TraceEvent): void {
    // The target of a migration learns of its claim when it activates the actor.
    if (body.type === 'claim.commit' || body.type === 'activate.load') return this.#claimed(body.actor, node, body.token);
    const see = (observation: Observation): void => this.#instances.see(body.actor, observation);
    const slot = this.#actors.get(body.actor)?.find((one) => one.node === node);
    if (slot === undefined || ('token' in body && body.token !== slot.token)) {
      if (body.type === 'activate.done' || body.type === 'invoke.start' || body.type === 'commit.start') see(WITHOUT_CLAIM);
      return;
    }
    const observations = OBSERVATIONS[slot.place];
    switch (body.type) {
      case 'lease.renew':
        return this.#renewed(body.actor, slot);
      case 'activate.done':
        slot.phase = 'serving';
        return see(observations.activate);
      case 'activate.fail':
        if (slot.phase !== 'claimed') return;
        slot.phase = 'stopped';
        slot.renewalsAfterFailure = 0;
        return see(observations.failed);
      case 'invoke.start':
        return see(observations.invoke);
      case 'commit.start':
        return see(observations.writeSend);
      case 'lease.lost':
      case 'lease.expire-local':
      case 'deactivate.done':
      case 'activate.drop':
        slot.phase = 'stopped';
        return see(observations.stop);
      case 'claim.release':
        return see(observations.released);
    }
  }

  #claimed(actor: string, node: NodeId, token: number): void {
    const slots = this.#actors.getOrInsertComputed(actor, (): Slot[] => []);
    const known = slots.find((one) => one.node === node);
    const overtaken = slots.some((one) => one.token > token);
    const slot = known ?? this.#assign(actor, slots, node);
    if (slot === undefined) return this.#instances.leave(actor, 'more than two nodes run one actor');
    if (token <= slot.token) return;
    slot.token = token;
    slot.phase = 'claimed';
    slot.renewalsAfterFailure = undefined;
    // Another node claimed the actor later, while this one had no place yet. So the model does not contain this claim, only what follows
    // from it.
    if (known !== undefined || !overtaken) this.#instances.see(actor, OBSERVATIONS[slot.place].claimed);
  }

  #assign(actor: string, slots: Slot[], node: NodeId): Slot | undefined {
    const order = orderOfTwo(PLACES, actor);
    let place = order.find((one) => !slots.some((slot) => slot.place === one));
    if (place === undefined) {
      // The node with the oldest claim is the least likely to be the holder.
      const stopped = slots.filter(({ phase }) => phase === 'stopped');
      const oldest = stopped.sort((a, b) => a.token - b.token)[0];
      if (oldest === undefined) return undefined;
      place = oldest.place;
      this.#instances.see(actor, OBSERVATIONS[place].crash);
      slots.splice(slots.indexOf(oldest), 1);
    }
    const slot: Slot = { node, place, token: 0, phase: 'stopped', renewalsAfterFailure: undefined };
    slots.push(slot);
    return slot;
  }

  #renewed(actor: string, slot: Slot): void {
    if (slot.renewalsAfterFailure === undefined) return;
    slot.renewalsAfterFailure += 1;
    if (slot.renewalsAfterFailure > RENEWALS_IN_FLIGHT_MAX) this.#instances.see(actor, OBSERVATIONS[slot.place].leaks);
  }

  processEnded(node: NodeId): void {
    for (const [actor, slots] of this.#actors) {
      const slot = slots.find((one) => one.node === node);
      if (slot === undefined) continue;
      slot.phase = 'stopped';
      this.#instances.see(actor, OBSERVATIONS[slot.place].crash);
    }
  }
}

export const mapping: Mapping<EventBody['type']> = {
  module: 'KelpieSingleActivation',
  rank: 3,
  hidden: ['ClaimRead', 'ClaimCommit', 'Claimed', 'ActivateFail', 'LeaseExpires', 'Renew', 'Release', 'Sweep', 'Move', 'Failover'],
  withValues,
  ...projectEvents(EVENT_TYPES, (instances: Instances) => new Actors(instances)),
};
