/** The known bugs of commits, and the keys of an actor. */
import { importing, type KelpieBug } from './bug.js';

export const storageBugs: readonly KelpieBug[] = [
  /**
   * The write buffer belongs to the activation, and only a commit empties it. Writes of a failed invocation stay there, and the next
   * invocation commits them with its own. Reads see only the writes of their own invocation.
   */
  {
    id: 'kept-buffer',
    summary: 'Keys that a failed invocation wrote are committed by the next one',
    spec: { module: 'KelpieActorState', config: 'KeptBuffer' },
    violates: 'buffer-empty-when-idle',
    scenarios: ['actor-lifecycle', 'kv-state-atomicity'],
    edits: [
      {
        file: 'storage/kv.ts',
        original: 'this.#check = check;',
        replacement: 'this.#check = check; this.left = held.uncommitted?.writes(); held.uncommitted = this;',
      },
      {
        file: 'storage/kv.ts',
        original: 'return { cleared: this.#cleared, entries: this.#entries, bytes: this.#bytes };',
        replacement: `
          const left = this.#cleared ? undefined : this.left;
          const entries = new Map([...(left?.entries ?? []), ...this.#entries]);
          const bytes = [...entries].reduce((sum, [key, sealed]) => sum + 3 * key.length + (sealed?.bytes ?? 0), 0);
          return { cleared: this.#cleared || left?.cleared === true, entries, bytes };`,
      },
      {
        file: 'actor/committer.ts',
        original: 'const result = await commitWrites(this.#runtime, transaction, plan);',
        replacement: `
          const result = await commitWrites(this.#runtime, transaction, plan);
          if (result.kind === 'done' || result.kind === 'unknown') plan.held.uncommitted = undefined;`,
      },
    ],
  },
  /** Only later commits of the same actor remove its outcomes, and a deleted actor has none. */
  {
    id: 'kept-outcomes',
    summary: 'Deleted actors leave their results in the store',
    violates: 'as-good-as-before',
    scenarios: ['retention'],
    edits: [
      {
        file: 'storage/outcome-expiry.ts',
        original: 'const pass = new ExpiryPass(runtime, isServing);',
        replacement: 'return; const pass = undefined;',
      },
    ],
  },
  /**
   * Each key write is committed at once in a transaction of its own, while the state is committed at the end of the invocation. A failure in
   * between leaves keys that do not match the state.
   */
  {
    id: 'kv-write-through',
    summary: 'Keys are written to the database at once, and the state only at the end',
    spec: { module: 'KelpieActorState', config: 'WriteThrough' },
    violates: 'no-partial-state',
    scenarios: ['actor-lifecycle'],
    edits: [
      importing('actor/invocation.ts', 'inTransaction', '../storage/store.js'),
      importing('actor/invocation.ts', 'writeKv', '../storage/commit.js'),
      {
        file: 'actor/invocation.ts',
        original: 'this.#kv = new InvocationKv(runtime, held, this.view, check);',
        replacement: `
          const once = () => new InvocationKv(runtime, held, new StoreView(runtime), check);
          const through = async (write) => {
            const kv = once();
            await write(kv);
            await inTransaction(runtime, 'write of ' + held.actor.key, async (transaction) => writeKv(transaction, held, kv.writes(), true));
          };
          this.#kv = {
            get: (key) => once().get(key),
            has: (key) => once().has(key),
            list: (prefix, options) => once().list(prefix, options),
            range: (begin, end, options) => once().range(begin, end, options),
            set: (key, value) => through((kv) => kv.set(key, value)),
            delete: (key) => through((kv) => kv.delete(key)),
            clear: () => through((kv) => kv.clear()),
            writes: () => ({ cleared: false, entries: new Map(), bytes: 0 }),
          };`,
      },
    ],
  },
  /** A stored key that the code writes while a list is being read is missing from that list, although it exists before and after. */
  {
    id: 'list-beside-write',
    summary: 'A list of keys misses a stored key that the same invocation overwrites meanwhile',
    violates: 'actors-follow-the-model',
    scenarios: ['phantom-list', 'generated-actors'],
    edits: [
      {
        file: 'storage/kv.ts',
        original: 'if (changes !== this.#changes) return found;',
        replacement: 'if (changes !== this.#changes) return found.filter(({ key }) => texts.has(key) || !this.#entries.has(key));',
      },
    ],
  },
  /**
   * Everything that a commit depends on (values, fencing token, version) is read without a conflict range. Concurrent changes cause no
   * conflict and are overwritten.
   */
  {
    id: 'lost-update',
    summary: 'Commits ignore concurrent changes to what they have read',
    spec: { module: 'KelpieFDBTransaction', config: 'NoConflictCheck' },
    violates: 'serializable-isolation',
    scenarios: ['stuck-commits', 'lease-handover'],
    edits: [
      importing('storage/commit.ts', 'withSnapshotReads', '../../../scenarios/shared/builders/snapshot-reads.js'),
      {
        file: 'storage/commit.ts',
        original: 'const transaction = runtime.hooks.commitsThrough?.(given) ?? given;',
        replacement: 'const transaction = (given = withSnapshotReads(given));',
      },
      { file: 'storage/sealed.ts', original: 'await transaction.get(key)', replacement: 'await transaction.snapshot.get(key)' },
      { file: 'storage/sealed.ts', original: 'transaction.get(chunkKey(', replacement: 'transaction.snapshot.get(chunkKey(' },
    ],
  },
  /** Commits do not check who holds the actor, so a commit takes effect after its node has lost the actor. */
  {
    id: 'no-fencing',
    summary: 'Commits of a node that has lost the actor take effect',
    spec: { module: 'KelpieSingleActivation', config: 'NoFencing' },
    violates: 'no-zombie-write',
    scenarios: ['without-lease-check', 'stuck-commits'],
    edits: [
      { file: 'storage/commit.ts', original: '(runtime.hooks.fence ?? readFence)(given, held)', replacement: 'Promise.resolve(undefined)' },
      { file: 'repeats/stored-journal.ts', original: '(hooks.fence ?? readFence)(transaction, this.#held)', replacement: 'undefined' },
    ],
  },
  /** A commit is applied in two transactions: first the keys and the record of the commit, then the state. */
  {
    id: 'non-atomic-memory-txn',
    summary: 'A commit writes state and keys in separate transactions',
    spec: { module: 'KelpieFDBTransaction', config: 'SplitCommit' },
    violates: 'atomic-commit',
    scenarios: ['failing-commits', 'failing-nodes'],
    edits: [
      importing('actor/committer.ts', 'inTransaction', '../storage/store.js'),
      importing('actor/committer.ts', 'writeSealed', '../storage/sealed.js'),
      importing('actor/committer.ts', 'indexAgents', '../agents/agent-index.js'),
      {
        file: 'actor/committer.ts',
        original: 'const result = await commitWrites(this.#runtime, transaction, plan);',
        replacement: `
          const { held, state } = plan;
          const isSplit = state !== null && state !== 'unchanged' && plan.writes.entries.size > 0;
          const result = await commitWrites(this.#runtime, transaction, isSplit ? { ...plan, state: 'unchanged' } : plan);
          if (isSplit && result.kind === 'done') {
            await inTransaction(this.#runtime, 'commit of ' + held.actor.key, async (second) => {
              writeSealed(second, held.keys.state, () => held.keys.stateChunks, state, plan.before.chunked);
              indexAgents(second, held.actor, state);
            });
          }`,
      },
    ],
  },
  /** Lists and ranges are read from the database only, and miss what the invocation itself has written and deleted. */
  {
    id: 'phantom-list',
    summary: 'Lists of keys miss the writes and deletes of their own invocation',
    spec: { module: 'KelpieFDBTransaction', config: 'ReadPastBuffer' },
    violates: 'read-your-writes',
    scenarios: ['phantom-list', 'generated-actors'],
    edits: [
      { file: 'storage/kv.ts', original: '[...this.#entries.keys()].filter(within)', replacement: '[]' },
      { file: 'storage/kv.ts', original: 'if (!this.#cleared) {', replacement: '{' },
    ],
  },
  /** A read treats every error of the database as a missing key. */
  {
    id: 'read-fault-as-absent',
    summary: 'A failed read is treated as a missing key',
    violates: 'transaction-atomicity',
    scenarios: ['failing-commits', 'agent-durability'],
    edits: [
      importing('storage/sealed.ts', 'DatabaseError', '../../core/ports.js'),
      {
        file: 'storage/sealed.ts',
        original: 'await transaction.get(key)',
        replacement: `
          await transaction.get(key).catch((error) => {
            if (!(error instanceof DatabaseError)) throw error;
          })`,
      },
    ],
  },
  /** A commit saves the state but not the keys that the invocation has written. */
  {
    id: 'state-only-commit',
    summary: 'A commit saves the state but not the keys',
    spec: { module: 'KelpieActorState', config: 'StateOnlyCommit' },
    violates: 'transaction-atomicity',
    scenarios: ['actor-lifecycle'],
    edits: [
      {
        file: 'actor/committer.ts',
        original: 'const result = await commitWrites(this.#runtime, transaction, plan);',
        replacement:
          'const result = await commitWrites(this.#runtime, transaction, { ...plan, writes: { cleared: false, entries: new Map(), bytes: 0 } });',
      },
    ],
  },
  /** A commit without an answer is reported as failed, and the memory is rolled back, although the commit may have taken effect. */
  {
    id: 'unknown-commit-as-failure',
    summary: 'A commit with an unknown result is reported as failed',
    spec: { module: 'KelpieActorState', config: 'UnknownAsFailure' },
    violates: 'state-consistency',
    scenarios: ['failing-commits'],
    edits: [
      {
        file: 'actor/committer.ts',
        original: 'const result = await commitWrites(this.#runtime, transaction, plan);',
        replacement: `
          const result = await commitWrites(this.#runtime, transaction, plan);
          if (result.kind === 'unknown') {
            throw new KelpieError('store-unavailable', 'commit ' + plan.commit + ' of ' + plan.held.actor.key + ' failed: ' + result.error.message);
          }`,
      },
    ],
  },
  /**
   * A commit without an answer is assumed to be lost, and the invocation runs again at once without checking whether the commit took effect.
   * A change may be applied twice.
   */
  {
    id: 'unknown-commit-blind-retry',
    summary: 'A commit with an unknown result is repeated without checking whether it took effect',
    spec: { module: 'KelpieFDBTransaction', config: 'BlindRetry' },
    violates: 'serializable-isolation',
    scenarios: ['kv-state-atomicity', 'actor-lifecycle', 'failing-commits'],
    edits: [
      {
        file: 'actor/committer.ts',
        original: 'return await resolveCommit(this.#runtime, plan);',
        replacement: "(this.#runtime.retried ??= new Set()).add(plan.request); return await 'lost';",
      },
      {
        file: 'storage/commit.ts',
        original: 'request === null || plan.outcome === null',
        replacement: 'request === null || plan.outcome === null || runtime.retried?.has(request)',
      },
      { file: 'repeats/earlier-runs.ts', original: 'function findOutcome({ ', replacement: 'function findOutcome({ runtime, ' },
      {
        file: 'repeats/earlier-runs.ts',
        original: 'return readOutcome(',
        replacement: 'return runtime.retried?.has(call.request) ? undefined : readOutcome(',
      },
    ],
  },
];
