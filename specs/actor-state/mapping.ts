/**
 * One instance for each actor on each node, over all its activations there. A commit is one step, whatever it writes. The spec only
 * distinguishes equal values and different ones, so an observation says whether a value is the one that the last commit has left.
 */
import type { NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { Mapping, Observation, Instances } from '../../src/core/mapping.js';
import { getOrInsert, type Projection, projectEvents, type BodyOf, stateIs, step } from '../projection.js';
import { STATE, StoredValues, type Value } from '../stored-values.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';

const EVENT_TYPES = [
  'boot',
  'activate.load',
  'activate.done',
  'activate.fail',
  'activate.drop',
  'invoke.start',
  'invoke.end',
  'kv.write',
  'kv.clear',
  'kv.read',
  'commit.start',
  'commit.done',
  'commit.fenced',
  'commit.conflict',
  'commit.unknown',
  'commit.resolved',
  'rollback',
  'deactivate.start',
  'deactivate.done',
] as const;
type Type = (typeof EVENT_TYPES)[number];

const ACTIVATE = step('Activate');
const INVOKE_START = step('InvokeStart');
const INVOKE_END = step('InvokeEnd');
const COMMIT_SEND = step('CommitSend');
const COMMIT_DONE = step('CommitDone');
const COMMIT_FAILED = step('CommitFailed');
const COMMIT_UNKNOWN = step('CommitUnknown');
const RESOLVED_APPLIED = step('ResolvedApplied');
const RESOLVED_LOST = step('ResolvedLost');
const ROLLBACK = step('Rollback');
const DEACTIVATE_START = step('DeactivateStart');
const DEACTIVATE_DONE = step('DeactivateDone');
const DROP = step('Drop');
const CRASH = step('Crash');
const RESTART = step('Restart');

/** Observations of values. The model allows none of them: each breaks the invariant that is named. */
const OTHER_STATE = stateIs('the stored state is not that of the last commit', ({ state, last }) => state !== last); // NoPartialState
const OTHER_KEYS = stateIs('a stored key is not that of the last commit', ({ kv, last }) => kv !== last); // NoPartialState
const OLD_BUFFER = stateIs('the buffer has keys of an earlier call', ({ phase, buffer }) => phase === 'Idle' && buffer === true); // BufferEmptyWhenIdle
const DIRTY_MEMORY = stateIs(
  'the state in memory is not that of the last commit',
  ({ phase, mem, snap }) => phase === 'Idle' && mem !== snap,
); // RollbackCorrectness
/** `CommitDone` cannot follow, because the store rejects the commit. */
const DEPOSED = stateIs('a newer holder has committed before', ({ owner, applied }) => owner === false && applied === false);

/** An actor on a node. */
interface Place {
  readonly stored: StoredValues;
  readonly instance: string;
  /** Token of the current activation, 0 for none. */
  token: number;
  /** An invocation or a hook is running or committing. */
  running: boolean;
  /** The commit that was sent last. */
  commit: string;
  /** `onActivate` has committed. */
  active: boolean;
  /** Keys that the running invocation has written. */
  readonly buffer: Map<string, Value>;
  cleared: boolean;
  /** The state that the last commit or the load has left in memory, and the one that the commit under way writes. */
  state: Value;
  nextState: Value;
}

class ActorStates implements Projection<Type> {
  readonly #instances: Instances;
  readonly #nodes = new Map<NodeId, Map<string, Place>>();
  /** Nodes with instances that are down. */
  readonly #down = new Set<NodeId>();
  readonly #stored = new Map<string, StoredValues>();
  /** The newest token with which each actor was loaded. */
  readonly #newest = new Map<string, number>();

  constructor(instances: Instances) {
    this.#instances = instances;
  }

  observe(body: BodyOf<Type>, { node }: TraceEvent): void {
    switch (body.type) {
      case 'activate.load': {
        const place = this.#place(node, body.actor);
        place.token = body.token;
        place.running = false;
        place.active = false;
        place.commit = '';
        place.state = body.state;
        this.#instances.see(place.instance, ACTIVATE);
        return this.#loaded(place, body);
      }
      case 'kv.write':
        this.#activation(node, body)?.buffer.set(body.key, body.value);
        return;
      case 'kv.clear': {
        const place = this.#activation(node, body);
        if (place === undefined) return;
        place.buffer.clear();
        place.cleared = true;
        return;
      }
      case 'kv.read': {
        const place = this.#activation(node, body);
        if (place === undefined || body.token < (this.#newest.get(body.actor) ?? 0)) return;
        if (!place.stored.mayHold(body.key, body.value)) this.#instances.see(place.instance, OTHER_KEYS);
        return;
      }
      case 'activate.done': {
        const place = this.#activation(node, body);
        if (place !== undefined) place.active = true;
        return;
      }
      case 'invoke.start':
        return this.#begin(this.#activation(node, body));
      case 'invoke.end':
        return this.#invoked(this.#nodes.get(node)?.get(body.actor), body);
      case 'commit.start':
        return this.#commit(this.#activation(node, body), body);
      case 'commit.done':
        // If the commit was resolved before, the invocation has already ended.
        return this.#committed(this.#running(node, body), this.#storedOf(body.actor), body, COMMIT_DONE);
      case 'commit.fenced':
        this.#storedOf(body.actor).notApplied(body.commit);
        return this.#see(this.#running(node, body), COMMIT_FAILED);
      case 'commit.conflict':
        this.#storedOf(body.actor).notApplied(body.commit);
        return this.#conflict(this.#nodes.get(node)?.get(body.actor), body.commit);
      case 'commit.unknown':
        return this.#see(this.#running(node, body), COMMIT_UNKNOWN);
      case 'commit.resolved':
        if (body.applied) {
          return this.#committed(this.#running(node, body), this.#storedOf(body.actor), { ...body, version: -1 }, RESOLVED_APPLIED);
        }
        this.#storedOf(body.actor).notApplied(body.commit);
        return this.#see(this.#running(node, body), RESOLVED_LOST);
      case 'rollback':
        return this.#rollBack(this.#activation(node, body), body);
      case 'deactivate.start':
        return this.#see(this.#activation(node, body), DEACTIVATE_START);
      case 'deactivate.done':
        return this.#over(this.#activation(node, body), DEACTIVATE_DONE);
      case 'activate.drop':
        return this.#over(this.#activation(node, body), DROP);
      case 'activate.fail': {
        const place = this.#nodes.get(node)?.get(body.actor);
        // An activation that failed before it read anything is no step.
        return place === undefined || place.token === 0 || place.active ? undefined : this.#over(place, DROP);
      }
      case 'boot':
        return this.#restart(node);
      default:
    }
  }

  #place(node: NodeId, actor: string): Place {
    const places = this.#nodes.get(node) ?? new Map<string, Place>();
    this.#nodes.set(node, places);
    const known = places.get(actor);
    if (known !== undefined) return known;
    const place: Place = {
      instance: `${actor} on ${node}`,
      stored: this.#storedOf(actor),
      token: 0,
      running: false,
      commit: '',
      active: false,
      buffer: new Map(),
      cleared: false,
      state: null,
      nextState: null,
    };
    places.set(actor, place);
    return place;
  }

  #storedOf(actor: string): StoredValues {
    return getOrInsert(this.#stored, actor, () => new StoredValues());
  }

  /** A node that another one has deposed before its event may have read what the newer holder wrote. */
  #loaded(place: Place, { actor, token, state, stateVersion }: BodyOf<'activate.load'>): void {
    if (stateVersion > 0) place.stored.existedBefore();
    if (token < (this.#newest.get(actor) ?? 0)) return;
    this.#newest.set(actor, token);
    if (!place.stored.mayHold(STATE, state)) this.#instances.see(place.instance, OTHER_STATE);
  }

  /** Undefined if the event belongs to an activation that has ended. */
  #activation(node: NodeId, { actor, token }: { readonly actor: string; readonly token: number }): Place | undefined {
    const place = this.#nodes.get(node)?.get(actor);
    return place?.token === token ? place : undefined;
  }

  #running(node: NodeId, of: { readonly actor: string; readonly token: number }): Place | undefined {
    const place = this.#activation(node, of);
    return place?.running === true ? place : undefined;
  }

  #see(place: Place | undefined, observation: Observation): void {
    if (place !== undefined) this.#instances.see(place.instance, observation);
  }

  #begin(place: Place | undefined): void {
    if (place === undefined) return;
    place.running = true;
    this.#instances.see(place.instance, INVOKE_START);
  }

  #committed(
    place: Place | undefined,
    stored: StoredValues,
    { commit, token, version }: { readonly commit: string; readonly token: number; readonly version: number },
    observation: Observation,
  ): void {
    const inOrder = stored.applied(commit, token, version);
    if (place === undefined) return;
    if (!inOrder) this.#instances.see(place.instance, DEPOSED);
    place.state = place.nextState;
    this.#finished(place, observation);
  }

  #finished(place: Place | undefined, observation: Observation): void {
    if (place === undefined) return;
    place.running = false;
    place.buffer.clear();
    place.cleared = false;
    this.#instances.see(place.instance, observation);
  }

  #over(place: Place | undefined, observation: Observation): void {
    if (place === undefined) return;
    place.token = 0;
    this.#finished(place, observation);
  }

  /** After a commit or a rollback the invocation has already ended in the model. */
  #invoked(place: Place | undefined, { outcome, commit }: { readonly outcome: string; readonly commit: string | null }): void {
    if (place === undefined || !place.running || outcome !== 'ok' || commit !== null) return;
    this.#finished(place, INVOKE_END);
  }

  /** The commit or rollback of a hook is its first event. */
  #commit(place: Place | undefined, { commit, token, writes, state, stateDeleted }: BodyOf<'commit.start'>): void {
    if (place === undefined) return;
    place.commit = commit;
    const { buffer, cleared } = place;
    if (writes.some((key) => !buffer.has(key))) this.#instances.see(place.instance, OLD_BUFFER);
    const values = new Map(buffer);
    if (state !== null || stateDeleted) values.set(STATE, state);
    place.nextState = state !== null || stateDeleted ? state : place.state;
    place.stored.begin(commit, token, { values, cleared });
    if (!place.running) this.#begin(place);
    this.#instances.see(place.instance, COMMIT_SEND);
  }

  /** The event has no token. It belongs to the last commit, or to an activation that has ended. */
  #conflict(place: Place | undefined, commit: string): void {
    if (place?.running === true && place.commit === commit) this.#instances.see(place.instance, COMMIT_FAILED);
  }

  #rollBack(place: Place | undefined, { reason, state }: BodyOf<'rollback'>): void {
    if (place === undefined) return;
    if (!place.running) this.#begin(place);
    // The transaction found the outcome of an earlier attempt of its request and did not commit.
    if (reason === 'duplicate') {
      place.stored.notApplied(place.commit);
      this.#instances.see(place.instance, COMMIT_FAILED);
    }
    this.#finished(place, ROLLBACK);
    if (state !== undefined && state !== place.state) this.#instances.see(place.instance, DIRTY_MEMORY);
  }

  processEnded(node: NodeId): void {
    const places = this.#nodes.get(node);
    if (places === undefined || this.#down.has(node)) return;
    this.#down.add(node);
    for (const place of places.values()) this.#over(place, CRASH);
  }

  #restart(node: NodeId): void {
    if (!this.#down.delete(node)) return;
    for (const place of this.#nodes.get(node)?.values() ?? []) this.#instances.see(place.instance, RESTART);
  }
}

export const mapping: Mapping<EventBody['type']> = {
  module: 'KelpieActorState',
  rank: 2,
  hidden: ['SetState', 'PutKv', 'Fail', 'CommitApply', 'Depose', 'OtherCommit'],
  ...projectEvents(EVENT_TYPES, (instances) => new ActorStates(instances)),
};
