/**
 * One instance for each actor, with all its migrations. The model has two nodes. A node that claims the actor, or agrees to take it over,
 * gets the place of one that is no longer involved. The version of the state is counted modulo two.
 */
import type { EventBody, ClaimDecision, KelpieEvent } from '../../src/kelpie/events/kelpie-events.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { Mapping, Observation, SpecState, Instances } from '../../src/core/mapping.js';
import {
  valueAt,
  orderOfTwo,
  type Projection,
  projectEvents,
  type BodyOf,
  isNewestHolder,
  stateIs,
  restart,
  type NodeSlot,
  slotOf,
  step,
  bodyOf,
} from '../projection.js';

const EVENT_TYPES = [
  'boot',
  'claim.read',
  'activate.load',
  'activate.done',
  'activate.fail',
  'activate.drop',
  'deactivate.start',
  'deactivate.done',
  'invoke.start',
  'commit.start',
  'commit.done',
  'commit.conflict',
  'commit.fenced',
  'commit.resolved',
  'rollback',
  'migrate.prepare',
  'migrate.stop',
  'migrate.transfer',
  'migrate.move',
  'migrate.start',
  'migrate.abort',
  'sandbox.change',
] as const;
type Type = (typeof EVENT_TYPES)[number];

const PLACES = ['n1', 'n2'] as const;
type Place = (typeof PLACES)[number];

/** A node in its place. */
interface Slot extends NodeSlot {
  readonly place: Place;
  /** Token under which the actor is active here, 0 if it is not. */
  token: number;
  /** A commit without an outcome so far. */
  commit: string | undefined;
}

/** An activation that is not complete yet. */
interface PendingActivation {
  claim: string;
  /** The decision of the first attempt of this claim. Later attempts may find what the first one wrote. */
  read: ClaimDecision | undefined;
  /** The source of a migration has asked this node to start the actor. */
  handover: boolean;
  /** Token and number of commits that the activation loaded. */
  token: number;
  loaded: number;
}

/** A migration that was prepared before its source had the actor. It continues when the actor is active there. */
interface EarlyMigration {
  readonly name: string;
  readonly to: string;
}

interface Migration {
  readonly name: string;
  readonly from: string;
  readonly to: string;
  phase: 'running' | 'ended';
  /** Token of the source. */
  readonly token: number;
  /** The new token, and the database version of the move. Undefined until its event. */
  moved: { readonly newToken: number; readonly version: number } | undefined;
}

interface Actor {
  readonly instance: string;
  readonly slots: Map<Place, Slot>;
  /** By node. */
  readonly pending: Map<string, PendingActivation>;
  /** The node that activated it last. */
  holder: string;
  /** The newest token under which it was loaded. */
  newestToken: number;
  /** By source. */
  readonly early: Map<string, EarlyMigration>;
  /** The last migration that started on a node with the actor. */
  migration: Migration | undefined;
  /** Reason of the latest deactivation. */
  reason: string;
  /** The nodes on which it has a sandbox. A teleport is a migration whose source stops the sandbox too. */
  readonly sandboxes: Set<string>;
}

const active = (place: Place): Observation => stateIs(`${place} is active`, (state) => valueAt(state, 'actor', place) === 'Active');
const ended = (place: Place): Observation => stateIs(`${place} is not active`, (state) => valueAt(state, 'actor', place) === 'Idle');
const holds = (place: Place): Observation => stateIs(`${place} holds the lease`, ({ holder }) => holder === place);
const versionIs = (bit: number): Observation => stateIs(`the stored version is ${bit} (modulo 2)`, ({ version }) => version === bit);
const loadedIs = (place: Place, bit: number): Observation =>
  stateIs(`${place} has loaded version ${bit} (modulo 2)`, (state) => valueAt(state, 'loaded', place) === bit);
const uninvolved = (place: Place): Observation =>
  stateIs(
    `${place} is not involved`,
    (state: SpecState) =>
      valueAt(state, 'actor', place) === 'Idle' &&
      valueAt(state, 'agreed', place) === 'No' &&
      state['holder'] !== place &&
      state['placement'] !== place &&
      state['step'] === 'None',
  );
const maybeCommit = (place: Place): Observation => ({
  key: `maybe Commit ${place}`,
  steps: [{ action: 'Commit', args: [place] }],
  still: () => true,
});
/** The source has ended its activation by itself. A migration without a source has ended too. */
const abortedWithoutSource: Observation = {
  key: 'Abort without a source',
  steps: [{ action: 'Abort' }],
  still: (state) => state['step'] === 'None',
};
const started = (place: Place): Observation => ({
  key: `StartTarget ${place}`,
  steps: [
    { action: 'StartTarget', args: [place] },
    { action: 'Claim', args: [place] },
  ],
});
/** Impossible in the correct model. */
const sourceWithoutActor = stateIs('the source does not have the actor', () => false);
/** Impossible in the correct model: the placement moved to the target, but the lease did not. */
const halfMoved = (place: Place): Observation =>
  stateIs(`${place} has the placement but not the lease`, ({ placement, holder }) => placement === place && holder !== place);

type ClaimRead = Extract<KelpieEvent, { readonly type: 'claim.read' }>;

class Actors implements Projection<Type> {
  readonly #instances: Instances;
  readonly #actors = new Map<string, Actor>();

  constructor(instances: Instances) {
    this.#instances = instances;
  }

  observe(body: BodyOf<Type>, event: TraceEvent): void {
    const { node } = event;
    if (body.type === 'boot') return restart(this.#instances, this.#actors.values(), node);
    if (body.type === 'sandbox.change') return this.#sandboxChanged(body, node);
    const actor = this.#actor(body.actor);
    const pending = actor.pending.getOrInsertComputed(
      node,
      (): PendingActivation => ({ claim: '', read: undefined, handover: false, token: 0, loaded: 0 }),
    );
    switch (body.type) {
      case 'activate.fail':
        pending.handover = false;
        // A commit of `onActivate` may still have taken effect.
        return this.#failed(actor, node, pending);
      case 'claim.read':
        if (pending.claim !== body.claim) Object.assign(pending, { claim: body.claim, read: body.decision });
        return this.#read(actor, body);
      case 'migrate.start':
        pending.handover = true;
        return;
      case 'activate.load':
        Object.assign(pending, { token: body.token, loaded: body.stateVersion });
        return this.#loaded(actor, node, body.token, pending);
      case 'activate.done':
        if (body.token < actor.newestToken) return;
        if (slotOf(actor.slots, node)?.token !== body.token) this.#activated(actor, node, pending, body.token);
        return this.#continueEarly(actor, node);
      case 'commit.start':
        // `onActivate` may commit before the activation is complete.
        if (pending.token === body.token && body.token >= actor.newestToken && slotOf(actor.slots, node)?.token !== body.token) {
          this.#activated(actor, node, pending, body.token);
        }
        break;
      case 'migrate.abort': {
        if (actor.early.get(node)?.name !== body.migration) break;
        // The node never had the actor, so this is no step.
        actor.early.delete(node);
        return;
      }
      case 'migrate.prepare':
        return this.#prepared(actor, body.migration, body.from, body.to);
      case 'migrate.stop':
      case 'migrate.transfer':
      case 'migrate.move':
        if (actor.early.get(node)?.name !== body.migration) break;
        // A former holder may continue up to the move, because it does not know of its loss.
        if (body.type === 'migrate.move' || body.token >= actor.newestToken) this.#instances.see(actor.instance, sourceWithoutActor);
        return;
      default:
    }
    const slot = slotOf(actor.slots, node);
    if (slot !== undefined) this.#acted(actor, slot, event);
  }

  #sandboxChanged({ actor, to }: BodyOf<'sandbox.change'>, node: string): void {
    if (actor === null) return;
    const { sandboxes } = this.#actor(actor);
    // A node gives no command to a sandbox that it has begun to end, however long the host takes.
    if (to === 'destroying' || to === 'stopped') sandboxes.delete(node);
    else sandboxes.add(node);
  }

  #actor(name: string): Actor {
    return this.#actors.getOrInsertComputed(name, () => ({
      instance: name,
      slots: new Map(),
      pending: new Map(),
      early: new Map(),
      holder: '',
      newestToken: 0,
      migration: undefined,
      reason: '',
      sandboxes: new Set(),
    }));
  }

  /** The slot of a node. Assigns a free place, or that of an uninvolved node, if it has none. Undefined if there is no such place. */
  #slot(actor: Actor, node: string): Slot | undefined {
    const known = slotOf(actor.slots, node);
    if (known !== undefined) return known;
    const order = orderOfTwo(PLACES, actor.instance);
    let place = order.find((one) => !actor.slots.has(one));
    if (place === undefined) {
      const { holder, migration } = actor;
      const moving = migration?.phase === 'running' ? [migration.from, migration.to] : [];
      const other = [...actor.slots.values()].find((slot) => slot.token === 0 && slot.node !== holder && !moving.includes(slot.node));
      if (other === undefined) return undefined;
      place = other.place;
      if (other.down) this.#instances.see(actor.instance, step('Restart', place));
      this.#instances.see(actor.instance, uninvolved(place));
    }
    const slot: Slot = { node, place, token: 0, down: false, commit: undefined };
    actor.slots.set(place, slot);
    return slot;
  }

  #leave(actor: Actor): void {
    this.#instances.leave(actor.instance, 'three nodes are involved with one actor');
  }

  /** A read after the move must find the target with the placement and with the new token of the lease. */
  #read({ instance, slots, migration }: Actor, { owner, token, readVersion }: ClaimRead): void {
    const moved = migration?.moved;
    if (migration === undefined || moved === undefined || moved.version < 0 || readVersion < moved.version) return;
    const target = [...slots.values()].find(({ node }) => node === migration.to);
    if (target !== undefined && owner === migration.to && token < moved.newToken) this.#instances.see(instance, halfMoved(target.place));
  }

  #loaded(actor: Actor, node: string, token: number, { loaded, handover }: PendingActivation): void {
    if (!isNewestHolder(actor, token)) return;
    // Pending commits of other nodes have taken effect by now or never will.
    for (const slot of actor.slots.values()) if (slot.node !== node) this.#settle(actor, slot);
    // The version that a migration target loads is checked when its activation is complete.
    if (!handover) this.#instances.see(actor.instance, versionIs(loaded % 2));
  }

  #activated(actor: Actor, node: string, pending: PendingActivation, token: number): void {
    const slot = this.#slot(actor, node);
    if (slot === undefined) return this.#leave(actor);
    const see = (observation: Observation): void => this.#instances.see(actor.instance, observation);
    // The target found its own claim, which only the move can have written.
    if (pending.handover && (pending.read === 'again' || pending.read === undefined)) see(holds(slot.place));
    see(pending.handover ? started(slot.place) : step('Claim', slot.place));
    if (pending.handover) see(loadedIs(slot.place, pending.loaded % 2));
    Object.assign(pending, { claim: '', read: undefined, handover: false, token: 0 });
    Object.assign(slot, { token, commit: undefined });
    actor.holder = node;
  }

  /** The actor is active, so a migration that waited for it continues. */
  #continueEarly(actor: Actor, node: string): void {
    const early = actor.early.get(node);
    if (early !== undefined) this.#prepared(actor, early.name, node, early.to);
  }

  #failed(actor: Actor, node: string, pending: PendingActivation): void {
    const slot = slotOf(actor.slots, node);
    pending.token = 0;
    if (slot === undefined || slot.token === 0) return;
    this.#settle(actor, slot);
    slot.token = 0;
    this.#instances.see(actor.instance, ended(slot.place));
  }

  #prepared(actor: Actor, name: string, from: string, to: string): void {
    actor.early.delete(from);
    const token = slotOf(actor.slots, from)?.token ?? 0;
    if (token === 0 || token < actor.newestToken) {
      actor.early.set(from, { name, to });
      return;
    }
    const source = this.#slot(actor, from);
    actor.migration = undefined;
    const target = source === undefined ? undefined : this.#slot({ ...actor, holder: from }, to);
    if (source === undefined || target === undefined) return this.#leave(actor);
    actor.migration = { name, from, to, phase: 'running', token: source.token, moved: undefined };
    this.#instances.see(actor.instance, step('Prepare', source.place, target.place));
  }

  #acted(actor: Actor, slot: Slot, event: TraceEvent): void {
    const body = bodyOf<Type>(event);
    const { place } = slot;
    const see = (observation: Observation): void => this.#instances.see(actor.instance, observation);
    const own = 'token' in body && body.token === slot.token && slot.token !== 0;
    switch (body.type) {
      case 'invoke.start':
        return own ? see(active(place)) : undefined;
      case 'commit.start':
        if (!own) return;
        slot.commit = body.commit;
        return see(active(place));
      case 'commit.done':
        if (!own || slot.commit !== body.commit) return;
        slot.commit = undefined;
        return see(step('Commit', place));
      case 'commit.conflict':
      case 'commit.fenced':
        if (slot.commit === body.commit) slot.commit = undefined;
        return;
      case 'commit.resolved':
        if (slot.commit === body.commit && !body.applied) slot.commit = undefined;
        return;
      case 'rollback':
        if (own) slot.commit = undefined;
        return;
      case 'deactivate.start':
        actor.reason = body.reason;
        return;
      case 'deactivate.done':
        // A hook that failed may not have reached the sandbox, which then ends with the activation.
        if (body.outcome === 'failed') actor.sandboxes.delete(event.node);
        // In a migration `migrate.stop` is the step.
        if (!own || actor.reason === 'migration') return;
        slot.token = 0;
        return see(ended(place));
      case 'activate.drop':
        if (!own) return;
        this.#settle(actor, slot);
        slot.token = 0;
        return see(ended(place));
      default:
        return this.#migrated(actor, slot, event);
    }
  }

  #migrated(actor: Actor, slot: Slot, event: TraceEvent): void {
    const body = bodyOf<Type>(event);
    const { migration } = actor;
    if (migration === undefined || !('migration' in body)) return;
    if (body.migration !== migration.name) {
      // The target has started the next migration before this source learned of its own move.
      if (body.type === 'migrate.move' && body.token === slot.token) slot.token = 0;
      return;
    }
    const see = (observation: Observation): void => this.#instances.see(actor.instance, observation);
    switch (body.type) {
      case 'migrate.stop':
        see(step('StopSource'));
        return actor.sandboxes.has(event.node) ? see(active(slot.place)) : undefined;
      case 'migrate.transfer':
        // The source lost its claim after it stopped, and the actor is active again under a newer token. The old migration may continue up
        // to the move.
        return slot.token > migration.token ? undefined : see(step('Transfer'));
      case 'migrate.move': {
        const target = slotOf(actor.slots, migration.to);
        // The target is active under an old token of the lease. A token older than that of the source belongs to an earlier activation,
        // whose end has no event yet.
        if (target !== undefined && target.token >= body.token && target.token < body.newToken) see(halfMoved(target.place));
        slot.token = 0;
        actor.holder = actor.holder === migration.from ? migration.to : actor.holder;
        migration.phase = 'ended';
        migration.moved = { newToken: body.newToken, version: body.version };
        return see(step('MoveDone'));
      }
      case 'migrate.abort': {
        const { phase } = migration;
        migration.phase = 'ended';
        const ownEnd = phase === 'running' && (slot.token === 0 || body.step === 'stop');
        // The source may have activated the actor again since.
        if (body.step !== 'stop' && slot.token === migration.token) slot.token = 0;
        return see(ownEnd ? abortedWithoutSource : step('Abort'));
      }
      default:
    }
  }

  /** A pending commit may have taken effect. Later events about it are no steps. */
  #settle(actor: Actor, slot: Slot): void {
    if (slot.commit !== undefined && slot.token !== 0) this.#instances.see(actor.instance, maybeCommit(slot.place));
    slot.commit = undefined;
  }

  processEnded(node: string): void {
    for (const actor of this.#actors.values()) {
      actor.pending.delete(node);
      actor.sandboxes.delete(node);
      actor.early.delete(node);
      const slot = slotOf(actor.slots, node);
      if (slot === undefined || slot.down) continue;
      this.#settle(actor, slot);
      Object.assign(slot, { token: 0, down: true });
      if (actor.migration?.from === node) actor.migration.phase = 'ended';
      this.#instances.see(actor.instance, step('Crash', slot.place));
    }
  }
}

export const mapping: Mapping<EventBody['type']> = {
  module: 'KelpieMigration',
  hidden: ['Deactivate', 'Release', 'MoveSend', 'MoveApply', 'Finish', 'Forget', 'LeaseExpires'],
  ...projectEvents(EVENT_TYPES, (instances) => new Actors(instances)),
};
