/**
 * One instance for the commits of each actor. A client of the model is an activation while it has a pending commit. Usually there is one. A
 * second one exists while a former holder does not know of its loss yet. Every commit increments the commit number in the actor's head (key
 * `x`) and writes the state that belongs to it (key `y`). The model counts both modulo two.
 *
 * Reads and buffered writes are hidden until the commit. Then all reads must be of the version to which the commit adds one. When an
 * activation loads the actor, head and state must match the commits.
 */
import type { TraceEvent } from '../../src/core/trace.js';
import type { Mapping, Observation, SpecState, Instances } from '../../src/core/mapping.js';
import { valueAt, orderOfTwo, type Projection, projectEvents, type BodyOf, isNewestHolder, stateIs, step } from '../projection.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';

const EVENT_TYPES = [
  'activate.load',
  'activate.drop',
  'invoke.start',
  'rollback',
  'kv.write',
  'kv.read',
  'commit.start',
  'commit.conflict',
  'commit.fenced',
  'commit.unknown',
  'commit.resolved',
  'commit.done',
] as const;
type Type = (typeof EVENT_TYPES)[number];

const CLIENTS = ['c1', 'c2'] as const;
type Client = (typeof CLIENTS)[number];

/**
 * `sent`: the outcome is open. `asking`: the sender looks it up. `found`: it took effect. `unknown`: the sender will never learn the
 * outcome.
 */
interface Commit {
  readonly id: string;
  readonly node: string;
  readonly token: number;
  readonly client: Client;
  readonly stateVersion: number;
  phase: 'sent' | 'asking' | 'found' | 'unknown';
  /**
   * Whether the next holder has loaded a state with this commit. This is final, because an older token cannot commit any more. Holders
   * after that one cannot tell, because another commit may have the same number by then. Undefined until a newer holder has loaded the
   * actor.
   */
  inStore: boolean | undefined;
}

/** The last committed value of a key. */
interface Written {
  readonly stateVersion: number;
  readonly value: number | null;
  readonly before: number | null | undefined;
}

/** Reads and writes of an activation since its last commit. */
interface Buffer {
  readonly written: Map<string, number | null>;
  /** The newest version to which one of the read values certainly belongs. */
  read: number;
}

interface Actor {
  readonly instance: string;
  readonly commits: Map<string, Commit>;
  readonly buffers: Map<number, Buffer>;
  readonly keys: Map<string, Written>;
  /** Stored state after the newest known commit. Undefined if unknown. */
  state: { readonly stateVersion: number; readonly checksum: number | null } | undefined;
  /** The newest token under which the actor was loaded. */
  newestToken: number;
  /** The state that each pending commit writes. */
  readonly states: Map<string, number | null | 'unchanged'>;
}

const keyOf = (state: SpecState, variable: string, client: Client, key: string): unknown =>
  (valueAt(state, variable, client) as Readonly<Record<string, unknown>>)[key];

/** The transaction read this version, and its commit adds one. */
const addsTo = (client: Client, bit: number): Observation =>
  stateIs(`${client} has read version ${bit} (modulo 2)`, (state) => keyOf(state, 'view', client, 'x') === bit);
const torn = (client: Client): Observation =>
  stateIs(`${client} has read two versions`, (state) => keyOf(state, 'view', client, 'x') !== keyOf(state, 'view', client, 'y'));
const pastBuffer = (client: Client): Observation =>
  stateIs(`${client} has ignored its own write`, (state) => valueAt(state, 'own', client) === keyOf(state, 'snap', client, 'x'));
const headIs = (bit: number): Observation =>
  stateIs(`the stored version is ${bit} (modulo 2)`, (state) => valueAt(state, 'db', 'x') === bit);
const halfIs = (bit: number): Observation =>
  stateIs(
    `the stored version is ${bit} (modulo 2), but the state is of another one`,
    (state) => valueAt(state, 'db', 'x') === bit && valueAt(state, 'db', 'y') !== bit,
  );
const idle = (client: Client): Observation =>
  stateIs(`${client} has no pending commit`, (state) => valueAt(state, 'phase', client) === 'Idle');

const emptyBuffer = (): Buffer => ({ written: new Map(), read: 0 });

class Commits implements Projection<Type> {
  readonly #instances: Instances;
  readonly #actors = new Map<string, Actor>();

  constructor(instances: Instances) {
    this.#instances = instances;
  }

  observe(body: BodyOf<Type>, { node }: TraceEvent): void {
    const actor = this.#actor(body.actor);
    const see = (observation: Observation): void => this.#instances.see(actor.instance, observation);
    switch (body.type) {
      case 'activate.load':
        return this.#loaded(actor, body.token, body.stateVersion, body.state);
      case 'activate.drop':
        // This activation will not resolve its pending commits. The next load shows their outcome.
        for (const commit of actor.commits.values()) if (commit.token === body.token) this.#lost(actor, commit, 'Unknown');
        return;
      case 'invoke.start':
      case 'rollback':
        this.#rolledBack(actor, body.token);
        return;
      case 'kv.write':
        this.#buffer(actor, body.token).written.set(body.key, body.value);
        return;
      case 'kv.read':
        return this.#read(actor, body.token, body.key, body.value);
      case 'commit.start':
        return this.#sent(actor, node, body);
      default:
    }
    if (!('commit' in body) || typeof body.commit !== 'string') return;
    const commit = actor.commits.get(body.commit);
    if (commit === undefined || commit.phase === 'unknown') return;
    switch (body.type) {
      case 'commit.conflict':
      case 'commit.fenced':
        actor.commits.delete(commit.id);
        return see(step('Refused', commit.client));
      case 'commit.unknown':
        commit.phase = 'asking';
        return see(step('Unknown', commit.client));
      case 'commit.resolved':
        if (body.applied) commit.phase = 'found';
        else actor.commits.delete(commit.id);
        return see(step(body.applied ? 'LookFound' : 'LookMissed', commit.client));
      case 'commit.done':
        this.#done(actor, commit);
        return see(commit.phase === 'found' ? idle(commit.client) : step('Done', commit.client));
      default:
    }
  }

  #actor(name: string): Actor {
    return this.#actors.getOrInsertComputed(name, () => ({
      instance: name,
      commits: new Map(),
      buffers: new Map(),
      keys: new Map(),
      state: { stateVersion: 0, checksum: null },
      newestToken: 0,
      states: new Map(),
    }));
  }

  #buffer(actor: Actor, token: number): Buffer {
    return actor.buffers.getOrInsertComputed(token, emptyBuffer);
  }

  /** A client without a pending commit. If both are free, `use` decides which one. */
  #free(actor: Actor, use: string): Client | undefined {
    const busy = new Set([...actor.commits.values()].map(({ client }) => client));
    const clients = orderOfTwo(CLIENTS, `${actor.instance} ${use}`);
    return clients.find((client) => !busy.has(client));
  }

  #read(actor: Actor, token: number, key: string, value: number | null): void {
    const buffer = this.#buffer(actor, token);
    const client = this.#free(actor, key);
    if (buffer.written.has(key) && client !== undefined) this.#instances.see(actor.instance, pastBuffer(client));
    const newest = actor.keys.get(key);
    if (newest?.value === value && newest.before !== undefined && newest.before !== value) {
      buffer.read = Math.max(buffer.read, newest.stateVersion);
    }
  }

  #sent(
    actor: Actor,
    node: string,
    body: {
      readonly commit: string;
      readonly token: number;
      readonly stateVersion: number;
      readonly state: number | null;
      readonly stateDeleted: boolean;
    },
  ): void {
    const { commit, token, stateVersion } = body;
    // An earlier commit of this activation without an outcome failed before it was sent.
    this.#rolledBackCommits(actor, token);
    const client = this.#free(actor, commit);
    if (client === undefined) return this.#instances.leave(actor.instance, 'three commits of one actor are pending');
    const inStore = token < actor.newestToken ? false : undefined;
    actor.commits.set(commit, { id: commit, node, token, client, stateVersion, phase: 'sent', inStore });
    actor.states.set(commit, body.stateDeleted ? null : (body.state ?? 'unchanged'));
    this.#instances.see(actor.instance, step('CommitSend', client));
    this.#instances.see(actor.instance, addsTo(client, (stateVersion - 1) % 2));
    if (this.#buffer(actor, token).read >= stateVersion) this.#instances.see(actor.instance, torn(client));
  }

  /** The commit took effect. A later holder may have shown that before. */
  #done(actor: Actor, commit: Commit): void {
    actor.commits.delete(commit.id);
    if (commit.inStore === undefined) this.#applied(actor, commit);
  }

  /** Records what the commit wrote. It is the newest commit so far. */
  #applied(actor: Actor, { id, token, stateVersion }: Commit): void {
    const change = actor.states.get(id);
    actor.states.delete(id);
    if (actor.state?.stateVersion === stateVersion - 1 && change !== undefined) {
      actor.state = { stateVersion, checksum: change === 'unchanged' ? actor.state.checksum : change };
    } else if ((actor.state?.stateVersion ?? 0) < stateVersion) actor.state = undefined;
    const { written } = this.#buffer(actor, token);
    for (const [key, value] of written) actor.keys.set(key, { stateVersion, value, before: actor.keys.get(key)?.value });
    actor.buffers.delete(token);
  }

  #rolledBack(actor: Actor, token: number): void {
    actor.buffers.delete(token);
    this.#rolledBackCommits(actor, token);
  }

  #rolledBackCommits(actor: Actor, token: number): void {
    for (const commit of actor.commits.values()) {
      if (commit.token !== token || commit.phase !== 'sent') continue;
      actor.commits.delete(commit.id);
      this.#instances.see(actor.instance, step('Refused', commit.client));
    }
  }

  #lost(actor: Actor, commit: Commit, how: 'Crash' | 'Unknown'): void {
    if (commit.phase === 'unknown' || commit.phase === 'found') return;
    if (commit.phase === 'sent') this.#instances.see(actor.instance, step(how, commit.client));
    commit.phase = 'unknown';
    this.#settle(actor, commit);
  }

  /** Resolves a commit whose sender will never learn the outcome, once a later holder has shown it. */
  #settle(actor: Actor, commit: Commit): void {
    if (commit.phase !== 'unknown' || commit.inStore === undefined) return;
    actor.commits.delete(commit.id);
    this.#instances.see(actor.instance, step(commit.inStore ? 'LookFound' : 'LookMissed', commit.client));
  }

  processEnded(node: string): void {
    for (const actor of this.#actors.values()) {
      for (const commit of actor.commits.values()) if (commit.node === node) this.#lost(actor, commit, 'Crash');
    }
  }

  /** A load shows the outcome of all pending commits of earlier holders. */
  #loaded(actor: Actor, token: number, stateVersion: number, checksum: number | null): void {
    if (!isNewestHolder(actor, token)) return;
    for (const commit of actor.commits.values()) {
      if (commit.token >= token) continue;
      if (commit.inStore === undefined) {
        commit.inStore = stateVersion >= commit.stateVersion;
        if (commit.inStore) this.#applied(actor, commit);
      }
      this.#settle(actor, commit);
    }
    this.#instances.see(actor.instance, headIs(stateVersion % 2));
    const known = actor.state;
    if (known?.stateVersion === stateVersion && known.checksum !== checksum) this.#instances.see(actor.instance, halfIs(stateVersion % 2));
    actor.state = { stateVersion, checksum };
  }
}

export const mapping: Mapping<EventBody['type']> = {
  module: 'KelpieFDBTransaction',
  hidden: ['Begin', 'Read', 'Write', 'ReadOwn', 'CommitApply'],
  ...projectEvents(EVENT_TYPES, (instances) => new Commits(instances)),
};
