/** The known bugs of activations, their state and their mailboxes. */
import type { Edit } from '../../src/core/known-bug.js';
import { importing, type KelpieBug } from './bug.js';

/**
 * The copies lie outside the keys of Kelpie, where its audit would report them.
 * @param isUsed whether an activation prefers the copy, as an expression
 */
const blobEdits = (isUsed: string): readonly Edit[] => [
  importing('actor/activation.ts', 'inTransaction', '../storage/store.js'),
  importing('actor/activation.ts', 'readSealed, writeSealed', '../storage/sealed.js'),
  importing('actor/activation.ts', 'fromUtf8, utf8', '../values/json.js'),
  importing('actor/activation.ts', 'sealState', './actor-memory.js'),
  {
    file: 'actor/activation.ts',
    original: 'const outcome = await this.#hooks.deactivate(this.#requireExecutor(), held);',
    replacement: `
          const outcome = await this.#hooks.deactivate(this.#requireExecutor(), held);
          const { committed } = this.#requireExecutor().memory;
          const { key } = held.actor;
          const save = async (transaction) =>
            writeSealed(transaction, utf8('blobs/' + key), () => utf8('blobs-chunks/' + key + '/'), sealState(committed), true);
          if (committed !== undefined) await inTransaction(this.#runtime, 'blob of ' + key, save).catch(() => {});`,
  },
  {
    file: 'actor/activation.ts',
    original: 'const loaded = await loadActor(this.#runtime, held);',
    replacement: `
          const { key } = held.actor;
          const read = (transaction) => readSealed(transaction, utf8('blobs/' + key), () => utf8('blobs-chunks/' + key + '/'), 'blob of ' + key);
          const [stored, { value: blob }] = await Promise.all([loadActor(this.#runtime, held), inTransaction(this.#runtime, 'blob of ' + key, read)]);
          const loaded = blob !== undefined && ${isUsed} ? { ...stored, text: fromUtf8(blob.value), checksum: blob.checksum } : stored;`,
  },
];

export const actorBugs: readonly KelpieBug[] = [
  /** A node tries only once to remove the name of a trial that has ended. If the database is down then, the name says that the node was lost. */
  {
    id: 'blamed-for-outage',
    summary: 'A call that meets two outages of the database is rejected as if it had taken down a node',
    violates: 'no-blame-for-outages',
    scenarios: ['database-outages'],
    edits: [
      {
        file: 'actor/trials.ts',
        original: 'void retryRemoval(async () => this.#leases.isClosed() || remove(), platform.clock)',
        replacement: 'void Promise.resolve()',
      },
    ],
  },
  /** After a call has timed out, the next one begins although the code of the first still runs. */
  {
    id: 'call-beside-stopped-code',
    summary: 'The next call of an actor begins while the code of one that timed out still runs',
    violates: 'one-call-at-a-time',
    scenarios: ['slow-calls', 'failing-nodes'],
    edits: [{ file: 'actor/execution.ts', original: 'const ended = newest?.codeEnded;', replacement: 'const ended = undefined;' }],
  },
  /**
   * An activation that fails after its claim does not release the claim. The node keeps renewing the lease of an actor that it does not run.
   */
  {
    id: 'claim-leak',
    summary: 'A failed activation keeps its claim on the actor',
    spec: { module: 'KelpieSingleActivation', config: 'ClaimLeak' },
    violates: 'single-activation-placement-consistency',
    scenarios: ['failing-commits', 'agent-durability', 'kv-state-atomicity'],
    edits: [
      { file: 'actor/activation.ts', original: 'this.#host.leases.remove(result.held);', replacement: '' },
      { file: 'actor/activation.ts', original: 'void this.#host.releases.release(result.held);', replacement: '' },
    ],
  },
  /**
   * A state that could not be committed is kept aside, and deactivation saves it after all: without the keys that belong to it, without the
   * fencing token, and although the caller got an error.
   */
  {
    id: 'deactivate-heals',
    summary: 'Deactivation saves the state of a failed invocation, without its keys',
    spec: { module: 'KelpieActorState', config: 'DeactivateHeals' },
    violates: 'no-partial-state',
    scenarios: ['failing-commits'],
    edits: [
      {
        file: 'actor/execution.ts',
        original: 'this.memory.restore();\n    const request',
        replacement: `
          const text = JSON.stringify(this.memory.state);
          if (text !== undefined && text !== this.memory.committed) this.unsaved = text;
          this.memory.restore();
          const request`,
      },
      importing('actor/activation.ts', 'inTransaction', '../storage/store.js'),
      importing('actor/activation.ts', 'writeSealed', '../storage/sealed.js'),
      importing('actor/activation.ts', 'sealState', './actor-memory.js'),
      {
        file: 'actor/activation.ts',
        original: 'const outcome = await this.#hooks.deactivate(this.#requireExecutor(), held);',
        replacement: `
          const { unsaved } = this.#requireExecutor();
          const save = async (transaction) => writeSealed(transaction, held.keys.state, () => held.keys.stateChunks, sealState(unsaved), true);
          if (unsaved !== undefined) await inTransaction(this.#runtime, 'last save of ' + held.actor.key, save).catch(() => {});
          const outcome = await this.#hooks.deactivate(this.#requireExecutor(), held);`,
      },
    ],
  },
  /** Only an idle actor is known to have no calls, but every deactivation acts as if the mailbox were empty. */
  {
    id: 'deactivate-with-pending',
    summary: 'A shutdown or a migration deactivates an actor that still has calls',
    spec: { module: 'KelpieActorLifecycle', config: 'DeactivateWithPending' },
    violates: 'graceful-deactivation',
    scenarios: ['migration', 'failing-nodes'],
    edits: [
      {
        file: 'actor/activation.ts',
        original: 'while (this.#server.isWorking) await this.#change();\n    const { recordsEnded }',
        replacement: 'const { recordsEnded }',
      },
    ],
  },
  /** An activation that cannot read the state of its actor starts with the initial state. The next commit overwrites the real one. */
  {
    id: 'default-state-on-read-error',
    summary: 'An activation that cannot read the state starts with the initial state',
    spec: { module: 'KelpieAgentService', config: 'DefaultOnReadError' },
    violates: 'read-after-write',
    scenarios: ['agent-durability', 'agent-idempotency'],
    edits: [
      importing('actor/activation.ts', 'EMPTY_HEAD', '../storage/records.js'),
      {
        file: 'actor/activation.ts',
        original: 'const loaded = await loadActor(this.#runtime, held);',
        replacement: `
          const loaded = await loadActor(this.#runtime, held).catch((error) => {
            if (!(error instanceof KelpieError) || error.code === 'corrupted') throw error;
            return { head: EMPTY_HEAD, text: undefined, checksum: null };
          });`,
      },
    ],
  },
  /** An activation does not look for unfinished operations. After a crash, a transfer stays half done while others change its actor. */
  {
    id: 'forgotten-operation',
    summary: 'The new owner of an actor serves other calls before its interrupted operation',
    spec: { module: 'KelpieOperations', config: 'NotFirst' },
    violates: 'begun-operations-finish',
    scenarios: ['composed'],
    edits: [{ file: 'actor/actor-memory.ts', original: 'const { unfinished } = value;', replacement: 'const unfinished = [];' }],
  },
  /** An actor starts calls that cannot end in time, and their retries keep its mailbox full. */
  {
    id: 'lasting-overload',
    summary: 'An actor never recovers from a burst while its callers retry',
    violates: 'as-good-as-before',
    scenarios: ['steady-load'],
    edits: [{ file: 'actor/call-server.ts', original: 'neededAfter(turn)', replacement: '0' }],
  },
  /** The changes of a failed invocation stay in memory, and the next commit saves them. */
  {
    id: 'no-rollback',
    summary: 'The state of a failed invocation stays in memory and is saved later',
    spec: { module: 'KelpieActorState', config: 'NoRollback' },
    violates: 'rollback-correctness',
    scenarios: ['actor-lifecycle'],
    edits: [{ file: 'actor/execution.ts', original: 'this.memory.restore();\n    const request', replacement: 'const request' }],
  },
  /**
   * Deactivation saves an extra copy of the state, and activation prefers this copy. After a crash, which saves no copy, an old copy
   * overrides everything that was committed since.
   */
  {
    id: 'stale-blob-wins',
    summary: 'After a crash an old copy of the state overrides newer commits',
    violates: 'transaction-atomicity',
    scenarios: ['failing-nodes'],
    edits: blobEdits('true'),
    repaired: blobEdits('blob.checksum === stored.checksum'),
  },
  /** After the loss of an owner, every call with a key waits for the only trial of its node. */
  {
    id: 'trial-for-every-key',
    summary: 'After a crash, calls with a key run one at a time on their node',
    violates: 'as-good-as-before',
    scenarios: ['kelpie-cluster'],
    edits: [{ file: 'actor/execution.ts', original: '!awaitsTrial(call, this.#held, !this.#hadTrial)', replacement: 'false' }],
  },
  /** Only a state that differs is stored. So a user who chooses the default value gets another one when new code changes the default. */
  {
    id: 'write-of-default',
    summary: 'A write that equals the initial state is acknowledged and not stored',
    violates: 'actors-follow-the-model',
    scenarios: ['generated-actors'],
    edits: [{ file: 'actor/actor-memory.ts', original: 'isDerived && storesDerived(use, this.state)', replacement: 'false' }],
  },
];
