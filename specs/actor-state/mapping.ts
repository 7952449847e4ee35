/**
 * The steps of KelpieActorState in its state graph, with one instance for each activation. The small model has one key and one value, so
 * steps have no arguments. An observation says instead whether a value is the one that the last commit has left.
 */
import type { NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { Mapping, Observation, Instances, SpecState } from '../../src/core/mapping.js';
import { type Projection, projectEvents, type BodyOf, stateIs, step } from '../projection.js';
import { STATE, StoredValues, type Value } from '../stored-values.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { ACTIVATION_TYPES, ActivationNames } from './activation-names.js';
import { withValues } from './values.js';

type Type = (typeof ACTIVATION_TYPES)[number];

const STEPS: Readonly<Partial<Record<Type, Observation>>> = {
  'activate.load': step('Activate'),
  'activate.done': step('Activated'),
  'activate.fail': step('Drop'),
  'activate.drop': step('Drop'),
  'invoke.start': step('InvokeStart'),
  'invoke.end': step('InvokeEnd'),
  'kv.write': step('PutKv'),
  'kv.clear': step('ClearKv'),
  'commit.start': step('CommitSend'),
  'commit.done': step('CommitDone'),
  'commit.fenced': step('CommitFailed'),
  'commit.conflict': step('CommitFailed'),
  'commit.unknown': step('CommitUnknown'),
  rollback: step('Rollback'),
  'deactivate.start': step('DeactivateStart'),
  'deactivate.done': step('DeactivateDone'),
};
const RESOLVED_APPLIED = step('ResolvedApplied');
const RESOLVED_LOST = step('ResolvedLost');
const CRASH = step('Crash');

const differsFromLast =
  (part: 'state' | 'kv') =>
  (state: SpecState): boolean =>
    JSON.stringify(state[part]) !== JSON.stringify((state['last'] as SpecState)[part]);

/** Observations of values. The model allows none of them: each breaks the invariant that is named. */
const OTHER_STATE = stateIs('the stored state is not that of the last commit', differsFromLast('state')); // NoPartialState
const OTHER_KEYS = stateIs('a stored key is not that of the last commit', differsFromLast('kv')); // NoPartialState
const OTHER_WRITES = stateIs('a commit does not have the keys that its invocation wrote', () => false); // BufferEmptyWhenIdle
const DIRTY_MEMORY = stateIs(
  'the state in memory is not that of the last commit',
  ({ phase, mem, snap }) => phase === 'Idle' && mem !== snap,
); // RollbackCorrectness
/** `CommitDone` cannot follow, because the store rejects the commit. */
const DEPOSED = stateIs('a newer holder has committed before', ({ owner, applied }) => owner === false && applied === false);

/** What an activation has in memory. */
class Memory {
  /** Keys that the running invocation has written. */
  readonly buffer = new Map<string, Value>();
  cleared = false;
  /** The commit that was sent last. */
  commit = '';
  /** The state that the last commit or the load has left, and the one that the commit under way writes. */
  state: Value = null;
  nextState: Value = null;

  empty(): void {
    this.buffer.clear();
    this.cleared = false;
  }
}

class ActorStates implements Projection<Type> {
  readonly #instances: Instances;
  readonly #names = new ActivationNames();
  readonly #memories = new Map<string, Memory>();
  readonly #stored = new Map<string, StoredValues>();
  /** The newest token with which each actor was loaded. */
  readonly #newest = new Map<string, number>();

  constructor(instances: Instances) {
    this.#instances = instances;
  }

  observe(body: BodyOf<Type>, { node }: TraceEvent): void {
    const instance = this.#names.instanceOf(body, node);
    if (instance === undefined) return;
    const memory = this.#memories.getOrInsertComputed(instance, () => new Memory());
    const stored = this.#stored.getOrInsertComputed(body.actor, () => new StoredValues());
    const wrongValue = this.#compare(body, memory, stored);
    if (wrongValue === DEPOSED) this.#instances.see(instance, DEPOSED);
    const taken = body.type === 'commit.resolved' ? (body.applied ? RESOLVED_APPLIED : RESOLVED_LOST) : STEPS[body.type];
    if (taken !== undefined) this.#instances.see(instance, taken);
    if (wrongValue !== undefined && wrongValue !== DEPOSED) this.#instances.see(instance, wrongValue);
  }

  processEnded(node: NodeId): void {
    for (const instance of this.#names.ended(node)) this.#instances.see(instance, CRASH);
  }

  /** Notes the values of an event. Returns an observation if one of them is wrong. */
  #compare(body: BodyOf<Type>, memory: Memory, stored: StoredValues): Observation | undefined {
    switch (body.type) {
      case 'activate.load':
        memory.state = body.state;
        if (body.stateVersion > 0) stored.existedBefore();
        // A node that another one has deposed before its event may have read what the newer holder wrote.
        if (this.#isDeposed(body)) return undefined;
        this.#newest.set(body.actor, body.token);
        return stored.mayHold(STATE, body.state) ? undefined : OTHER_STATE;
      case 'kv.read':
        return this.#isDeposed(body) || stored.mayHold(body.key, body.value) ? undefined : OTHER_KEYS;
      case 'kv.write':
        memory.buffer.set(body.key, body.value);
        return undefined;
      case 'kv.clear':
        memory.empty();
        memory.cleared = true;
        return undefined;
      case 'commit.start': {
        const { commit, token, writes, state, stateDeleted } = body;
        const { buffer, cleared } = memory;
        const hasState = state !== null || stateDeleted;
        const values = new Map(buffer);
        if (hasState) values.set(STATE, state);
        memory.commit = commit;
        memory.nextState = hasState ? state : memory.state;
        stored.begin(commit, token, { values, cleared });
        return writes.length === buffer.size && writes.every((key) => buffer.has(key)) ? undefined : OTHER_WRITES;
      }
      case 'commit.done':
        memory.state = memory.nextState;
        memory.empty();
        return stored.applied(body.commit, body.token, body.version) ? undefined : DEPOSED;
      case 'commit.fenced':
      case 'commit.conflict':
      case 'commit.resolved':
        if (body.type !== 'commit.resolved' || !body.applied) stored.notApplied(body.commit);
        return undefined;
      case 'rollback':
        // The transaction found the outcome of an earlier attempt of its request and did not commit.
        if (body.reason === 'duplicate') stored.notApplied(memory.commit);
        memory.empty();
        return body.state === undefined || body.state === memory.state ? undefined : DIRTY_MEMORY;
      default:
        return undefined;
    }
  }

  #isDeposed({ actor, token }: { readonly actor: string; readonly token: number }): boolean {
    return token < (this.#newest.get(actor) ?? 0);
  }
}

export const mapping: Mapping<EventBody['type']> = {
  module: 'KelpieActorState',
  rank: 2,
  hidden: ['Claim', 'SetState', 'Fail', 'CommitApply', 'Depose'],
  withValues,
  ...projectEvents(ACTIVATION_TYPES, (instances: Instances) => new ActorStates(instances)),
};
