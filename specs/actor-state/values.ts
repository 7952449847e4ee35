/** The steps of KelpieActorState with their real keys and versions. There is one instance for each grant of an actor. */
import type { LoggedStep, ValueMapping, ValueSteps } from '../../src/core/mapping.js';
import type { NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { compareUtf8 } from '../../src/kelpie/storage/kv.js';
import { type BodyOf, call, Numbers, type Projection, projectEvents } from '../projection.js';
import { type ActorWrite, appliedCommitOf, DAMAGED, damagedActorOf, storeWitness, UNWITNESSED } from '../store-witness.js';
import { ACTIVATION_TYPES, ActivationNames } from './activation-names.js';

const EVENT_TYPES = [...ACTIVATION_TYPES, 'database', 'kv.list'] as const;
type Type = (typeof EVENT_TYPES)[number];

/** TLC sorts the keys in every state, which takes minutes for 10,000. The invariants still check such an actor. */
const KEYS_MAX = 1_000;
const TOO_MANY_KEYS = `its actor has more than ${KEYS_MAX} keys`;

const setOf = (members: readonly unknown[]): object => ({ $set: members });

/** What the store has of an actor, by the writes that it has applied. */
class Stored {
  state: number | null = null;
  readonly keys = new Map<string, number>();
  version = 0;
  /** The instance of the newest grant, and whether the placement still names it. */
  newest: { readonly instance: string; isPlaced: boolean } | undefined;
  isDamaged = false;
}

/** The short names of an instance for its values and keys. */
class Values extends Numbers {
  /** The keys that its invocations have written. */
  readonly written = new Set<string>();

  constructor(readonly key: (key: string) => string) {
    super();
  }

  keys(keys: Iterable<string>): object {
    return setOf(Array.from(keys, this.key));
  }

  pairs(entries: Iterable<readonly [string, number | null]>): object {
    return setOf(Array.from(entries, ([key, value]) => [this.key(key), this.of(value)]));
  }
}

class ActorStates implements Projection<Type> {
  readonly #steps: ValueSteps;
  readonly #names = new ActivationNames();
  readonly #stored = new Map<string, Stored>();
  readonly #numbers = new Map<string, Values>();
  #isWitnessed = false;

  constructor(steps: ValueSteps) {
    this.#steps = steps;
  }

  observe(body: BodyOf<Type>, event: TraceEvent): void {
    if (body.type === 'database') {
      const damaged = damagedActorOf(event);
      if (damaged !== undefined) return this.#damaged(this.#storedOf(damaged));
      const commit = appliedCommitOf(event);
      this.#isWitnessed ||= commit !== undefined;
      for (const write of commit?.writes ?? []) this.#written(write, commit?.writer ?? '');
      return;
    }
    const instance = this.#names.instanceOf(body, event.node);
    if (instance === undefined) return;
    if (!this.#isWitnessed) return this.#steps.leave(instance, UNWITNESSED);
    if (this.#storedOf(body.actor).isDamaged) return this.#steps.leave(instance, DAMAGED);
    const keys = Math.max(this.#storedOf(body.actor).keys.size, this.#numbersOf(instance).written.size);
    if (keys > KEYS_MAX) return this.#steps.leave(instance, TOO_MANY_KEYS);
    for (const step of this.#stepsOf(body, this.#numbersOf(instance))) this.#steps.take(instance, step);
  }

  processEnded(node: NodeId): void {
    for (const instance of this.#names.ended(node)) this.#steps.take(instance, call('Crash'));
  }

  #stepsOf(body: Exclude<BodyOf<Type>, { readonly type: 'database' }>, numbers: Values): readonly LoggedStep[] {
    switch (body.type) {
      case 'activate.start':
        return [];
      case 'activate.load':
        return [call('Activate', numbers.of(body.state), body.stateVersion)];
      case 'activate.done':
        return [call('Activated')];
      case 'invoke.start':
        return [call('InvokeStart')];
      case 'invoke.end':
        return [call('InvokeEnd')];
      case 'kv.read':
        return [call('Get', numbers.key(body.key), numbers.of(body.value))];
      case 'kv.list': {
        const { begin, end, keys, limited } = body;
        const isInRange = (key: string): boolean =>
          end === null ? key.startsWith(begin) : compareUtf8(begin, key) <= 0 && compareUtf8(key, end) < 0;
        // TLC cannot order strings, so the range is given as the keys that it could have.
        const range = new Set([...this.#storedOf(body.actor).keys.keys(), ...numbers.written].filter(isInRange));
        return [call('List', numbers.keys(range), numbers.keys(keys), limited)];
      }
      case 'kv.write':
        numbers.written.add(body.key);
        return [call('PutKv', numbers.key(body.key), numbers.of(body.value))];
      case 'kv.clear':
        return [call('ClearKv')];
      case 'commit.start': {
        const send = call('CommitSend', numbers.keys(body.writes), body.stateVersion);
        return body.state === null && !body.stateDeleted ? [send] : [call('SetState', numbers.of(body.state)), send];
      }
      case 'commit.done':
        return [call('CommitDone', body.stateVersion)];
      case 'commit.conflict':
      case 'commit.fenced':
        return [call('CommitFailed')];
      case 'commit.unknown':
        return [call('CommitUnknown')];
      case 'commit.resolved':
        return [call(body.applied ? 'ResolvedApplied' : 'ResolvedLost')];
      case 'rollback':
        return [call('Fail'), call('Rollback', numbers.of(body.state ?? null))];
      case 'deactivate.start':
        return [call('DeactivateStart')];
      case 'deactivate.done':
        return [call('DeactivateDone')];
      case 'activate.drop':
      case 'activate.fail':
        return [call('Drop')];
    }
  }

  #damaged(stored: Stored): void {
    stored.isDamaged = true;
    if (stored.newest !== undefined) this.#steps.leave(stored.newest.instance, DAMAGED);
  }

  #written(write: ActorWrite, writer: NodeId): void {
    const { actor, lease, placement, head, state, keys = [], clearsKeys = false } = write;
    const stored = this.#storedOf(actor);
    const { newest } = stored;
    if (stored.isDamaged) return;
    if (write.isDamaged) return this.#steps.take(newest?.instance ?? actor, call('Store', false));
    const version = head === undefined ? stored.version : (head?.version ?? 0);
    // The resolution of a commit writes the head as it is.
    if (version !== stored.version || state !== undefined || keys.length > 0 || clearsKeys) {
      if (state !== undefined) stored.state = state;
      if (clearsKeys) stored.keys.clear();
      for (const [key, value] of keys) {
        if (value === null) stored.keys.delete(key);
        else stored.keys.set(key, value);
      }
      stored.version = version;
      const instance = head ? ActivationNames.of(actor, head.token, writer) : (newest?.instance ?? actor);
      const numbers = this.#numbersOf(instance);
      if (stored.keys.size > KEYS_MAX) this.#steps.leave(instance, TOO_MANY_KEYS);
      this.#steps.take(instance, call('CommitApply', numbers.of(stored.state), numbers.pairs(keys), clearsKeys, version));
    }
    if (placement === undefined) return;
    if (newest?.isPlaced === true) {
      newest.isPlaced = false;
      this.#steps.take(newest.instance, call('Depose'));
    }
    if (placement === null) return;
    const instance = ActivationNames.of(actor, lease?.token ?? 0, placement);
    const numbers = this.#numbersOf(instance);
    stored.newest = { instance, isPlaced: true };
    if (stored.keys.size > KEYS_MAX) this.#steps.leave(instance, TOO_MANY_KEYS);
    this.#steps.take(instance, call('Claim', numbers.of(stored.state), numbers.pairs(stored.keys), stored.version));
  }

  #storedOf(actor: string): Stored {
    return this.#stored.getOrInsertComputed(actor, () => new Stored());
  }

  #numbersOf(instance: string): Values {
    return this.#numbers.getOrInsertComputed(instance, () => new Values((key) => this.#steps.key(instance, key)));
  }
}

export const withValues: ValueMapping<EventBody['type']> = {
  witness: storeWitness,
  testimony: 'actors',
  ...projectEvents(EVENT_TYPES, (steps: ValueSteps) => new ActorStates(steps)),
};
