/** One instance for each operation that calls or records, until it has ended. Only its first effect is a step. */
import type { Instances, Mapping, Observation } from '../../src/core/mapping.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { type BodyOf, isNewestHolder, type Projection, projectEvents, step } from '../projection.js';
import type { TraceEvent } from '../../src/core/trace.js';

const EVENT_TYPES = [
  'activate.load',
  'invoke.start',
  'invoke.end',
  'call.start',
  'call.end',
  'record.start',
  'commit.start',
  'commit.done',
  'operation.interrupt',
  'operation.dropping',
] as const;
type Type = (typeof EVENT_TYPES)[number];

interface Operation {
  readonly instance: string;
  hasEffect: boolean;
  /** Its code has returned or thrown, or an operator drops it. */
  mayHaveEnded: boolean;
  /** It has given way in a cycle of calls, or was let through by one that has. */
  isInCycle?: true;
}

interface Actor {
  newestToken: number;
  node: string;
  /** The request whose code runs. */
  running: string | undefined;
  readonly operations: Map<string, Operation>;
}

class Operations implements Projection<Type> {
  readonly #instances: Instances;
  readonly #actors = new Map<string, Actor>();
  /** The operation that has made a call, by its target and request, and then by the commit of that call. */
  readonly #callers = new Map<string, Operation>();
  #count = 0;

  constructor(instances: Instances) {
    this.#instances = instances;
  }

  observe(body: BodyOf<Type>, { node }: TraceEvent): void {
    const actor = this.#actors.getOrInsertComputed(
      body.actor,
      (): Actor => ({ newestToken: 0, node, running: undefined, operations: new Map() }),
    );
    if (body.type === 'commit.done') return this.#tookEffect(this.#callers.get(`${body.actor} commit ${body.commit}`));
    // Any node may drop the operation of an actor that has no owner.
    if (body.type === 'operation.dropping') return this.#ordered(actor.operations.get(body.request));
    if (body.type === 'activate.load') {
      if (!isNewestHolder(actor, body.token)) return;
      Object.assign(actor, { node, running: undefined });
      for (const operation of actor.operations.values()) this.#see(operation, step('Crash'));
    } else if ('token' in body ? body.token === actor.newestToken : node === actor.node) {
      this.#ofHolder(actor, body);
    }
  }

  /** The next `activate.load` says all that matters. */
  processEnded(): void {}

  #ofHolder(actor: Actor, body: Exclude<BodyOf<Type>, { readonly type: 'activate.load' | 'commit.done' | 'operation.dropping' }>): void {
    const named = 'request' in body && body.request !== null ? actor.operations.get(body.request) : undefined;
    switch (body.type) {
      case 'invoke.start':
        actor.running = body.onlyReads ? undefined : body.request;
        if (named === undefined || body.onlyReads) return;
        named.mayHaveEnded = false;
        return this.#see(named, step('Start'));
      case 'call.start': {
        const caller = this.#begun(actor, body.actor);
        if (caller !== undefined) this.#callers.set(`${body.target} ${body.request}`, caller);
        return;
      }
      case 'record.start':
        return this.#tookEffect(this.#begun(actor, body.actor));
      case 'call.end':
        if (body.outcome === 'transaction-conflict') for (const operation of actor.operations.values()) this.#giveWay(operation);
        return;
      case 'commit.start':
        return this.#commits(actor, body, named);
      case 'invoke.end': {
        if (actor.running !== body.request) return;
        actor.running = undefined;
        const how = body.outcome === 'ok' ? 'returned' : body.isThrown ? 'threw' : 'stopped';
        if (named !== undefined) named.mayHaveEnded = how !== 'stopped' || !named.hasEffect;
        if (how === 'returned') actor.operations.delete(body.request);
        return this.#see(named, step('End', how));
      }
      case 'operation.interrupt':
        if (named === undefined || actor.running === body.request || body.mayHaveEnded) return;
        named.mayHaveEnded = false;
        return this.#see(named, step('Interrupt'));
    }
  }

  #commits(actor: Actor, { actor: key, request, commit, isRead }: BodyOf<'commit.start'>, own: Operation | undefined): void {
    if (request === null) return;
    if (actor.running === request) this.#see(own, step('Send'));
    if (isRead) return;
    const caller = this.#callers.get(`${key} ${request}`);
    if (caller !== undefined) this.#callers.set(`${key} commit ${commit}`, caller);
    for (const [name, other] of actor.operations) {
      if (other === own) continue;
      this.#see(other, step('Other'));
      if (other.mayHaveEnded) actor.operations.delete(name);
    }
  }

  /** The running operation. Its instance begins here, since most operations make no call. */
  #begun({ running, operations }: Actor, key: string): Operation | undefined {
    if (running === undefined) return undefined;
    return operations.getOrInsertComputed(running, () => {
      const operation = { instance: `operation ${++this.#count}, ${running} of ${key}`, hasEffect: false, mayHaveEnded: false };
      this.#see(operation, step('Start'));
      if ([...operations.values()].some((other) => other.isInCycle && !other.mayHaveEnded)) this.#giveWay(operation);
      return operation;
    });
  }

  #ordered(operation: Operation | undefined): void {
    if (operation !== undefined) operation.mayHaveEnded = true;
    this.#see(operation, step('Order'));
  }

  #giveWay(operation: Operation): void {
    operation.isInCycle = true;
    this.#see(operation, step('GiveWay'));
  }

  #tookEffect(operation: Operation | undefined): void {
    if (operation === undefined || operation.hasEffect) return;
    operation.hasEffect = true;
    this.#see(operation, step('Apply'));
  }

  #see(operation: Operation | undefined, observation: Observation): void {
    if (operation !== undefined) this.#instances.see(operation.instance, observation);
  }
}

export const mapping: Mapping<EventBody['type']> = {
  module: 'KelpieOperations',
  hidden: ['Open', 'Call', 'Drop', 'Commit', 'Close', 'Discard'],
  ...projectEvents(EVENT_TYPES, (instances) => new Operations(instances)),
};
