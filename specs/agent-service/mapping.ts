/**
 * One instance for each agent. The model has two clients. So two operations on the agent (`create`, `update` or `delete`, each under its
 * idempotency key) have a place at a time. Others get one when the actor starts them. An operation that has not reached the actor yet may
 * lose its place and get one again later.
 */
import type { TraceEvent } from '../../src/core/trace.js';
import type { Mapping, Observation, SpecState, Instances } from '../../src/core/mapping.js';
import {
  valueAt,
  type Projection,
  projectEvents,
  hashOf,
  type BodyOf,
  contains,
  isNewestHolder,
  stateIs,
  step,
  bodyOf,
} from '../projection.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';

const EVENT_TYPES = [
  'boot',
  'op.invoke',
  'op.ok',
  'op.fail',
  'op.info',
  'activate.load',
  'activate.fail',
  'activate.drop',
  'deactivate.done',
  'agent.key',
  'agent.create',
  'agent.update',
  'agent.delete',
  'agent.get',
  'commit.start',
  'commit.done',
  'rollback',
  'request.duplicate',
  'invoke.end',
] as const;
type Type = (typeof EVENT_TYPES)[number];

const NAMESPACE = 'agents:';
const CLIENTS = ['c1', 'c2'] as const;
type Client = (typeof CLIENTS)[number];
type Kind = 'create' | 'update' | 'delete';

const KINDS: Readonly<Record<string, Kind>> = { 'agent create': 'create', 'agent remember': 'update', 'agent delete': 'delete' };
const isKind = (operation: string): operation is Kind => operation === 'create' || operation === 'update' || operation === 'delete';

/** An idempotency key and its client in the model. */
interface Place {
  readonly key: string;
  readonly client: Client;
  /** The operation that the model has for this client. */
  kind: Kind;
  /**
   * `waits`: sent. `reached`: it has reached the actor. `succeeded` and `failed`: the client knows the result. `unknown`: the client has
   * given up without a result.
   */
  phase: 'waits' | 'reached' | 'unknown' | 'failed' | 'succeeded';
  refused: boolean;
  /** Some operation under this key ended without a known result. */
  hadUnknownResult: boolean;
}

/** The operation that the actor carries out. */
interface Effect {
  readonly request: string;
  readonly client: Client;
  commit: string | undefined;
}

interface Agent {
  readonly instance: string;
  readonly places: Map<Client, Place>;
  /** The idempotency key of each request. */
  readonly keys: Map<string, string>;
  /** The client that wrote each version of the agent, by incarnation and version. */
  readonly writers: Map<string, Client>;
  /** Keys that have lost their place to others. The model does not know them any more. */
  readonly past: Set<string>;
  turn: number;
  holder: { readonly node: string; readonly token: number } | undefined;
  /** The newest token under which the agent was loaded. */
  newestToken: number;
  /** The node that is down in the model. */
  down: string | undefined;
  effect: Effect | undefined;
}

/** Why the actor refuses an operation. */
const REFUSALS: Readonly<Record<Kind, string>> = { create: 'already-exists', update: 'not-found', delete: 'not-found' };

const acked = (client: Client): Observation =>
  stateIs(`${client} has its response`, (state) => valueAt(state, 'client', client) === 'Acked' && contains(state, 'answers', client));
const learnedRefusal = (client: Client): Observation =>
  stateIs(`${client} was refused`, (state) => valueAt(state, 'client', client) === 'Idle');
const repeat = (client: Client): Observation => ({
  key: `Repeat ${client}`,
  steps: [{ action: 'Repeat', args: [client] }],
  // The client may repeat a request because the response was lost.
  still: (state) => valueAt(state, 'client', client) === 'Acked' && contains(state, 'answers', client) && state['busy'] === 'None',
});
const possible = (state: SpecState, client: Client): boolean => (valueAt(state, 'kind', client) === 'create') === (state['mem'] === 'None');
const refuse = (client: Client): Observation => ({
  key: `Refuse ${client}`,
  steps: [{ action: 'Refuse', args: [client] }],
  // The refusal may get lost. It changes no state.
  still: (state) =>
    valueAt(state, 'client', client) === 'Waiting' &&
    !contains(state, 'answers', client) &&
    !possible(state, client) &&
    state['busy'] === 'None',
});
/** Impossible in the model: the client reports a refusal that the actor never made. */
const refusedWithoutActor = (client: Client): Observation =>
  stateIs(
    `${client} was refused, but not by the actor`,
    (state) => valueAt(state, 'client', client) === 'Idle' && contains(state, 'answers', client),
  );
const noEffect = (client: Client): Observation =>
  stateIs(
    `${client} took no effect`,
    (state) => valueAt(state, 'client', client) === 'Waiting' && !contains(state, 'answers', client) && state['busy'] !== client,
  );
const giveUp = (client: Client): Observation => ({
  key: `GiveUp ${client}`,
  steps: [{ action: 'GiveUp', args: [client] }],
  still: (state) => valueAt(state, 'client', client) !== 'Waiting',
});
const unsaved = (client: Client): Observation =>
  stateIs(`${client} is not committed`, (state) => state['busy'] === client && state['saved'] === false);
const saved = (client: Client): Observation =>
  stateIs(`${client} is committed`, (state) => state['busy'] === client && state['saved'] === true);
const answer: Observation = { key: 'Answer', steps: [{ action: 'Answer' }, { action: 'Unheard' }] };
/** A former holder may still learn that its commit was applied, and respond. */
const maybeAnswer: Observation = { key: 'maybe Answer', steps: [{ action: 'Answer' }], still: () => true };
const answeredEarly = (client: Client): Observation =>
  stateIs(
    `${client} gets a response without a commit`,
    (state) => valueAt(state, 'client', client) === 'Acked' && !contains(state, 'answers', client),
  );
const loaded = (exists: boolean): Observation =>
  stateIs(exists ? 'an agent is loaded' : 'no agent is loaded', (state) => (state['mem'] !== 'None') === exists);
const get: Observation = {
  key: 'Get',
  steps: [{ action: 'Get' }],
  still: (state) => state['phase'] === 'On' && state['busy'] === 'None' && state['seen'] === state['mem'],
};
const returned = (writer: Client | 'None'): Observation =>
  stateIs(writer === 'None' ? 'the read returns no agent' : `the read returns the version of ${writer}`, ({ seen }) => seen === writer);
const returnedAny = stateIs('the read returns an agent', ({ seen }) => seen !== 'None' && seen !== 'Unread');

class Agents implements Projection<Type> {
  readonly #instances: Instances;
  readonly #agents = new Map<string, Agent>();
  /** Open operations by name. */
  readonly #open = new Map<string, { readonly agent: Agent; readonly key: string; readonly kind: Kind }>();

  constructor(instances: Instances) {
    this.#instances = instances;
  }

  observe(body: BodyOf<Type>, event: TraceEvent): void {
    const { node } = event;
    switch (body.type) {
      case 'op.invoke': {
        const kind = KINDS[body.kind];
        const { agent: name, key } = body.args as { readonly agent?: string; readonly key?: string };
        if (kind === undefined || name === undefined || key === undefined) return;
        const agent = this.#agent(NAMESPACE + name);
        this.#open.set(body.op, { agent, key, kind });
        return this.#invoked(agent, key, kind);
      }
      case 'op.ok':
      case 'op.fail':
      case 'op.info': {
        const operation = this.#open.get(body.op);
        this.#open.delete(body.op);
        if (operation === undefined) return;
        const { agent, key, kind } = operation;
        this.#responded(agent, key, kind, body.type, body.type === 'op.ok' ? '' : body.code);
        return;
      }
      case 'boot':
        for (const agent of this.#agents.values()) if (agent.down === node) this.#restart(agent);
        return;
      default:
    }
    if (!body.actor.startsWith(NAMESPACE)) return;
    const agent = this.#agent(body.actor);
    if (body.type === 'activate.load') return this.#activated(agent, node, body.token, body.state !== null);
    if (agent.holder?.node === node) this.#acted(agent, agent.holder.token, event);
  }

  #agent(actor: string): Agent {
    return this.#agents.getOrInsertComputed(actor, () => ({
      instance: actor,
      places: new Map(),
      keys: new Map(),
      writers: new Map(),
      past: new Set(),
      turn: hashOf(actor),
      holder: undefined,
      newestToken: 0,
      down: undefined,
      effect: undefined,
    }));
  }

  #see(agent: Agent, observation: Observation): void {
    this.#instances.see(agent.instance, observation);
  }

  #placeOf(agent: Agent, key: string): Place | undefined {
    for (const place of agent.places.values()) if (place.key === key) return place;
    return undefined;
  }

  /** Whether an open operation uses this key. */
  #isOpen(agent: Agent, key: string): boolean {
    for (const operation of this.#open.values()) if (operation.agent === agent && operation.key === key) return true;
    return false;
  }

  /** Assigns a place to an operation: a free one, or one in the first of these phases that occurs. */
  #takePlace(agent: Agent, key: string, kind: Kind, replaceable: readonly Place['phase'][]): Place | undefined {
    agent.turn += 1;
    const clients = agent.turn % 2 === 0 ? CLIENTS : CLIENTS.toReversed();
    let client = clients.find((one) => !agent.places.has(one));
    for (const phase of replaceable) {
      client ??= clients.find((one) => agent.places.get(one)?.phase === phase && agent.effect?.client !== one);
    }
    if (client === undefined) return undefined;
    const before = agent.places.get(client);
    if (before !== undefined && before.phase !== 'waits') agent.past.add(before.key);
    if (['waits', 'unknown'].includes(agent.places.get(client)?.phase ?? '')) this.#see(agent, giveUp(client));
    const place: Place = { key, client, kind, phase: 'waits', refused: false, hadUnknownResult: false };
    agent.places.set(client, place);
    this.#see(agent, step('Request', client, kind));
    return place;
  }

  /** Stops the instance if the model has forgotten a key that is used again. */
  #isPast(agent: Agent, key: string): boolean {
    const past = this.#placeOf(agent, key) === undefined && agent.past.has(key);
    if (past) this.#instances.leave(agent.instance, 'a key is used again after two other keys');
    return past;
  }

  #invoked(agent: Agent, key: string, kind: Kind): void {
    const place = this.#placeOf(agent, key);
    if (place === undefined) {
      // The meaning of a forgotten key shows only when the operation reaches the actor.
      if (!agent.past.has(key)) this.#takePlace(agent, key, kind, ['failed', 'succeeded', 'unknown']);
    } else if (place.phase === 'failed') this.#retry(agent, place, kind);
    // A repetition after an unknown result. A key with a known result keeps this result, whichever operation uses it.
    else if (place.phase === 'unknown') place.phase = 'reached';
  }

  /** Sends a failed operation again under the same key. */
  #retry(agent: Agent, place: Place, kind: Kind): void {
    Object.assign(place, { kind, phase: 'waits', refused: false });
    this.#see(agent, step('Request', place.client, kind));
  }

  #responded(agent: Agent, key: string, kind: Kind, how: 'op.ok' | 'op.fail' | 'op.info', code: string): void {
    // The key belongs to another operation, whose result this one does not change.
    if (code === 'idempotency-mismatch' || code === 'in-progress') return;
    if (how === 'op.ok' && this.#isPast(agent, key)) return;
    const place =
      this.#placeOf(agent, key) ??
      (how === 'op.ok' ? this.#takePlace(agent, key, kind, ['failed', 'succeeded', 'unknown', 'waits']) : undefined);
    if (place === undefined) return;
    const { client } = place;
    if (how === 'op.ok') {
      place.phase = 'succeeded';
      return this.#see(agent, acked(client));
    }
    // The key already has a successful result, which this operation does not change.
    if (place.phase === 'succeeded') return;
    if (how === 'op.info') {
      place.hadUnknownResult = true;
      place.phase = 'unknown';
      return;
    }
    if (code === REFUSALS[kind]) {
      place.phase = 'failed';
      return this.#see(agent, place.refused ? learnedRefusal(client) : refusedWithoutActor(client));
    }
    // Another operation with the same key may still succeed.
    if (this.#isOpen(agent, key)) return;
    if (place.hadUnknownResult) {
      place.phase = 'unknown';
      return;
    }
    place.phase = 'failed';
    this.#see(agent, noEffect(client));
    this.#see(agent, giveUp(client));
  }

  #activated(agent: Agent, node: string, token: number, exists: boolean): void {
    if (!isNewestHolder(agent, token)) return;
    // The previous holder has lost the agent without an event.
    if (agent.holder !== undefined) this.#lost(agent, agent.holder.node);
    this.#restart(agent);
    agent.holder = { node, token };
    this.#see(agent, step('Activate'));
    this.#see(agent, loaded(exists));
  }

  /** Handles the events of the actor on its holder. */
  #acted(agent: Agent, token: number, event: TraceEvent): void {
    const body = bodyOf<Type>(event);
    const { effect } = agent;
    switch (body.type) {
      case 'agent.key':
        if (isKind(body.operation) && body.request !== null) this.#lookedUp(agent, body.request, body.key, body.operation, body.how);
        return;
      case 'agent.create':
      case 'agent.update':
      case 'agent.delete':
        if (body.request === null) return;
        return this.#executed(agent, body.request, body.type === 'agent.delete' ? undefined : `${body.incarnation}/${body.version}`);
      case 'agent.get': {
        const { incarnation, version } = body;
        this.#see(agent, get);
        if (incarnation === null) return this.#see(agent, returned('None'));
        const writer = agent.writers.get(`${incarnation}/${version}`);
        return this.#see(agent, writer === undefined ? returnedAny : returned(writer));
      }
      case 'commit.start':
        if (effect === undefined || body.request !== effect.request) return;
        effect.commit = body.commit;
        return this.#see(agent, unsaved(effect.client));
      case 'commit.done':
        if (effect !== undefined && body.commit === effect.commit) this.#see(agent, saved(effect.client));
        return;
      case 'rollback':
        if (effect === undefined || body.request !== effect.request) return;
        agent.effect = undefined;
        return this.#see(agent, step('CommitFail'));
      case 'request.duplicate': {
        const place = this.#placeOf(agent, agent.keys.get(body.request) ?? '');
        if (body.how === 'stored' && place !== undefined) this.#see(agent, repeat(place.client));
        return;
      }
      case 'invoke.end':
        return this.#answered(agent, body.request, body.outcome, body.commit);
      case 'deactivate.done':
        if (body.token !== token) return;
        agent.holder = undefined;
        return this.#see(agent, step('Deactivate'));
      case 'activate.fail':
        agent.holder = undefined;
        return this.#see(agent, step('Deactivate'));
      case 'activate.drop':
        if (body.token !== token) return;
        this.#lost(agent, event.node);
        return this.#restart(agent);
      default:
    }
  }

  #lookedUp(agent: Agent, request: string, key: string, kind: Kind, how: string): void {
    agent.keys.set(request, key);
    // The key belongs to another request, so this one has no effect.
    if (how === 'mismatch' || how === 'in-progress') return;
    if (how === 'hit' && this.#isPast(agent, key)) return;
    const place = this.#placeOf(agent, key) ?? this.#takePlace(agent, key, kind, ['failed', 'succeeded', 'unknown', 'waits']);
    if (place === undefined) return this.#instances.leave(agent.instance, 'three operations without a response have reached one agent');
    // The first of two operations with this key has failed.
    if (place.phase === 'failed') this.#retry(agent, place, kind);
    if (place.kind !== kind) return this.#instances.leave(agent.instance, 'the key of a refused operation is used for one of another kind');
    if (place.phase === 'waits') place.phase = 'reached';
    if (how === 'hit') this.#see(agent, repeat(place.client));
  }

  #executed(agent: Agent, request: string, version: string | undefined): void {
    const place = this.#placeOf(agent, agent.keys.get(request) ?? '');
    if (place === undefined) return this.#instances.leave(agent.instance, 'an operation without an idempotency key');
    agent.effect = { request, client: place.client, commit: undefined };
    if (version !== undefined) agent.writers.set(version, place.client);
    this.#see(agent, step('Execute', place.client));
  }

  #answered(agent: Agent, request: string, outcome: string, commit: string | null): void {
    const { effect } = agent;
    if (effect?.request === request) {
      agent.effect = undefined;
      this.#see(agent, commit === null ? answeredEarly(effect.client) : answer);
      return;
    }
    const place = this.#placeOf(agent, agent.keys.get(request) ?? '');
    if (place === undefined || (outcome !== 'not-found' && outcome !== 'already-exists')) return;
    place.refused = true;
    this.#see(agent, refuse(place.client));
  }

  processEnded(node: string): void {
    for (const agent of this.#agents.values()) if (agent.holder?.node === node) this.#gone(agent, node);
  }

  /** The node has lost the agent, or dropped it. */
  #lost(agent: Agent, node: string): void {
    if (agent.effect?.commit !== undefined) this.#see(agent, maybeAnswer);
    this.#gone(agent, node);
  }

  /** The memory of the actor is lost, with everything that it had not sent to the store. */
  #gone(agent: Agent, node: string): void {
    if (agent.effect !== undefined && agent.effect.commit === undefined) this.#see(agent, step('CommitFail'));
    agent.effect = undefined;
    agent.holder = undefined;
    agent.down = node;
    this.#see(agent, step('Crash'));
  }

  #restart(agent: Agent): void {
    if (agent.down === undefined) return;
    agent.down = undefined;
    this.#see(agent, step('Restart'));
  }
}

export const mapping: Mapping<EventBody['type']> = {
  module: 'KelpieAgentService',
  hidden: ['Commit', 'Forget'],
  ...projectEvents(EVENT_TYPES, (instances) => new Agents(instances)),
};
