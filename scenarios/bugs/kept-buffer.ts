/**
 * The write buffer belongs to the activation, and only a commit empties it. Writes of a failed invocation stay there, and the next
 * invocation commits them with its own. Reads see only the writes of their own invocation.
 */
import type { CommitWrites } from '../../src/kelpie/storage/commit.js';
import { type InvocationKv, type MakeKv, NO_WRITES, type WriteSet } from '../../src/kelpie/storage/kv.js';
import type { HeldClaim } from '../../src/kelpie/ownership/claims.js';
import type { Sealed } from '../../src/kelpie/storage/sealed.js';
import { kelpieBug } from './bug.js';

/** For each activation, the keys of its last invocation, unless they have been committed. */
const uncommitted = new WeakMap<HeldClaim, InvocationKv>();

/** The size of a key as the correct buffer counts it. */
const keyBytes = (key: string): number => key.length * 3;

const bytesOf = (entries: WriteSet['entries']): number =>
  [...entries].reduce((sum, [key, sealed]) => sum + keyBytes(key) + (sealed?.bytes ?? 0), 0);

function merged(left: WriteSet, own: WriteSet): WriteSet {
  if (own.cleared) return own;
  const entries: ReadonlyMap<string, Sealed | null> = new Map([...left.entries, ...own.entries]);
  return { cleared: left.cleared, entries, bytes: bytesOf(entries) };
}

const withLeftWrites =
  (buffered: MakeKv): MakeKv =>
  (runtime, held, view, ended) => {
    const left = uncommitted.get(held)?.writes() ?? NO_WRITES;
    const own = buffered(runtime, held, view, ended);
    const kept: InvocationKv = {
      get: (key) => own.get(key),
      has: (key) => own.has(key),
      list: (prefix, options) => own.list(prefix, options),
      range: (begin, end, options) => own.range(begin, end, options),
      set: (key, value) => own.set(key, value),
      delete: (key) => own.delete(key),
      clear: () => own.clear(),
      writes: () => merged(left, own.writes()),
    };
    uncommitted.set(held, kept);
    return kept;
  };

const emptyAfterCommit =
  (commit: CommitWrites): CommitWrites =>
  async (runtime, transaction, plan) => {
    const result = await commit(runtime, transaction, plan);
    // Writes that may have taken effect are not repeated.
    if (result.kind === 'done' || result.kind === 'unknown') uncommitted.delete(plan.held);
    return result;
  };

export const keptBuffer = kelpieBug({
  id: 'kept-buffer',
  summary: 'Keys that a failed invocation wrote are committed by the next one',
  spec: { module: 'KelpieActorState', config: 'KeptBuffer' },
  violates: 'buffer-empty-when-idle',
  scenarios: ['actor-lifecycle', 'kv-state-atomicity'],
  parts: ({ kv, commit }) => ({ kv: withLeftWrites(kv), commit: emptyAfterCommit(commit) }),
});
