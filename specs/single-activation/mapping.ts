/**
 * One instance for each actor. The model has three nodes. If all places are assigned, another node gets the place of one that has stopped,
 * which must be idle in the model then. The actor decides the order of the places, so that over many actors all states are visited that
 * differ only in the names of nodes. Commits of `onActivate` are part of the activation. Events of a node after it has released the actor
 * are no steps.
 */
import type { NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { Mapping, Observation, Instances } from '../../src/core/mapping.js';
import { orderOfThree, valueAt, getOrInsert, type Projection, projectEvents, type BodyOf, stateIs, step } from '../projection.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';

const EVENT_TYPES = [
  'boot',
  'claim.commit',
  'claim.release',
  'claim.release-void',
  'activate.load',
  'activate.done',
  'activate.fail',
  'activate.drop',
  'invoke.start',
  'commit.start',
  'commit.done',
  'commit.fenced',
  'lease.renew',
  'lease.lost',
  'lease.expire-local',
  'deactivate.done',
] as const;
type Type = (typeof EVENT_TYPES)[number];

const PLACES = ['n1', 'n2', 'n3'] as const;
type Place = (typeof PLACES)[number];

const phaseIs = (key: string, place: Place, phases: readonly string[]): Observation =>
  stateIs(`${place} ${key}`, (state) => phases.includes(String(valueAt(state, 'phase', place))));

/** The possible observations of the node with this place. */
const observationsAt = (place: Place) => ({
  claimed: phaseIs('has claimed', place, ['Activating']),
  activate: step('Activate', place),
  serves: phaseIs('serves', place, ['Active']),
  writeDone: step('WriteDone', place),
  writeFenced: step('WriteFenced', place),
  /** A node that was paused for too long has already stopped in the model. */
  stop: {
    key: `StopServing ${place}`,
    steps: [{ action: 'StopServing', args: [place] }],
    still: (state) => ['Stopping', 'Releasing', 'Idle'].includes(String(valueAt(state, 'phase', place))),
  } satisfies Observation,
  failed: phaseIs('has failed to activate', place, ['Releasing', 'Idle']),
  isFormerHolder: stateIs(`${place} is a former holder`, (state) => valueAt(state, 'newest', place) === false),
  /** Impossible in the correct model: a node that does not run the actor releases it. */
  leaks: stateIs(`${place} keeps an actor that it does not run`, (state) => {
    return valueAt(state, 'phase', place) === 'Idle' && valueAt(state, 'newest', place) === true;
  }),
  released: phaseIs('has released', place, ['Idle', 'Claiming', 'Activating']),
  idle: phaseIs('is idle', place, ['Idle']),
  crash: step('Crash', place),
  restart: step('Restart', place),
});
type Observations = ReturnType<typeof observationsAt>;

const OBSERVATIONS: Readonly<Record<Place, Observations>> = {
  n1: observationsAt('n1'),
  n2: observationsAt('n2'),
  n3: observationsAt('n3'),
};

/** A node in its place. */
interface Slot {
  readonly node: NodeId;
  readonly place: Place;
  /** Token of its newest claim. */
  token: number;
  /** State of this claim. `done`: its later events are no steps. */
  phase: 'claimed' | 'serving' | 'stopped' | 'done' | 'down';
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
    if (body.type === 'boot') return this.#booted(node);
    // The target of a migration learns of its claim when it activates the actor.
    if (body.type === 'claim.commit' || body.type === 'activate.load') return this.#claimed(body.actor, node, body.token);
    const slot = this.#actors.get(body.actor)?.find((one) => one.node === node);
    if (slot === undefined || slot.phase === 'down') return;
    if ('token' in body && body.token !== slot.token) return;
    if (body.type === 'lease.renew') return this.#renewed(body.actor, slot);
    if (slot.phase === 'done') return;
    const see = (observation: Observation): void => this.#instances.see(body.actor, observation);
    const observations = OBSERVATIONS[slot.place];
    switch (body.type) {
      case 'activate.done':
        slot.phase = 'serving';
        return see(observations.activate);
      case 'activate.fail':
        if (slot.phase !== 'claimed') return;
        slot.phase = 'done';
        slot.renewalsAfterFailure = 0;
        return see(observations.failed);
      case 'invoke.start':
        return see(observations.serves);
      case 'commit.start':
        return slot.phase === 'claimed' ? undefined : see(observations.serves);
      case 'commit.done':
        return slot.phase === 'claimed' ? undefined : see(observations.writeDone);
      case 'commit.fenced':
        if (slot.phase === 'claimed' || body.newestToken === slot.token) return;
        slot.phase = 'done';
        return see(observations.writeFenced);
      case 'lease.lost':
        return body.newestToken === slot.token ? undefined : see(observations.isFormerHolder);
      case 'lease.expire-local':
      case 'deactivate.done':
      case 'activate.drop':
        slot.phase = slot.phase === 'claimed' ? 'done' : 'stopped';
        return see(observations.stop);
      case 'claim.release':
      case 'claim.release-void':
        slot.phase = 'done';
        return see(observations.released);
      default:
    }
  }

  #claimed(actor: string, node: NodeId, token: number): void {
    const slots = getOrInsert(this.#actors, actor, (): Slot[] => []);
    const known = slots.find((one) => one.node === node);
    const overtaken = slots.some((one) => one.token > token);
    const slot = known ?? this.#assign(actor, slots, node);
    if (slot === undefined) return this.#instances.leave(actor, 'more than three nodes are involved with one actor');
    if (token <= slot.token) return;
    slot.token = token;
    slot.phase = 'claimed';
    slot.renewalsAfterFailure = undefined;
    // Another node claimed the actor later, while this one had no place yet. So the model does not contain this claim, only what follows
    // from it.
    if (known !== undefined || !overtaken) this.#instances.see(actor, OBSERVATIONS[slot.place].claimed);
  }

  #assign(actor: string, slots: Slot[], node: NodeId): Slot | undefined {
    const order = orderOfThree(PLACES, actor);
    let place = order.find((one) => !slots.some((slot) => slot.place === one));
    if (place === undefined) {
      // The node with the oldest claim is the least likely to be the holder.
      const stopped = slots.filter(({ phase }) => phase === 'stopped' || phase === 'done' || phase === 'down');
      const oldest = stopped.sort((a, b) => a.token - b.token)[0];
      if (oldest === undefined) return undefined;
      place = oldest.place;
      if (oldest.phase === 'down') this.#instances.see(actor, OBSERVATIONS[place].restart);
      this.#instances.see(actor, OBSERVATIONS[place].idle);
      slots.splice(slots.indexOf(oldest), 1);
    }
    const slot: Slot = { node, place, token: 0, phase: 'done', renewalsAfterFailure: undefined };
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
      if (slot === undefined || slot.phase === 'down') continue;
      slot.phase = 'down';
      this.#instances.see(actor, OBSERVATIONS[slot.place].crash);
    }
  }

  #booted(node: NodeId): void {
    for (const [actor, slots] of this.#actors) {
      const slot = slots.find((one) => one.node === node);
      if (slot?.phase !== 'down') continue;
      slot.phase = 'done';
      this.#instances.see(actor, OBSERVATIONS[slot.place].restart);
    }
  }
}

export const mapping: Mapping<EventBody['type']> = {
  module: 'KelpieSingleActivation',
  rank: 3,
  hidden: [
    'ClaimRead',
    'ClaimCommit',
    'ClaimLost',
    'Reclaim',
    'ActivateFail',
    'Renew',
    'WriteApply',
    'Release',
    'Sweep',
    'Move',
    'Pause',
    'Resume',
    'LeaseEnds',
    'LeaseExpires',
  ],
  ...projectEvents(EVENT_TYPES, (instances) => new Actors(instances)),
};
