/** Keys of the memory of agents do not contain the agent's id, so that all agents write the same blocks and passages. */
import { AGENTS } from '../../src/kelpie/agents/agent-state.js';
import { type CommitWrites, writeKv } from '../../src/kelpie/storage/commit.js';
import { actorRef } from '../../src/kelpie/values/ids.js';
import { ActorKeys } from '../../src/kelpie/storage/keys.js';
import type { MakeKv, WriteSet } from '../../src/kelpie/storage/kv.js';
import type { HeldClaim } from '../../src/kelpie/ownership/claims.js';
import type { KelpieParts } from '../../src/kelpie/parts.js';
import { kelpieBug } from './bug.js';

const shared = new ActorKeys(actorRef(AGENTS, 'memory').key);
type KeysOf = (held: HeldClaim) => ActorKeys;
const isShared = (key: string): boolean => key.startsWith('memory/');

/** Reads and writes the keys below `memory/` in a key space that all agents share. */
const shareMemoryKeys =
  (buffered: MakeKv, keysOf: KeysOf): MakeKv =>
  (runtime, held, view, ended) => {
    const own = buffered(runtime, held, view, ended);
    if (held.actor.namespace !== AGENTS) return own;
    const memory = buffered(runtime, { ...held, keys: keysOf(held) }, view, ended);
    const of = (key: string) => (isShared(key) ? memory : own);
    return {
      get: (key) => of(key).get(key),
      has: (key) => of(key).has(key),
      list: (prefix, options) => of(prefix).list(prefix, options),
      range: (begin, end, options) => of(begin).range(begin, end, options),
      set: (key, value) => of(key).set(key, value),
      delete: (key) => of(key).delete(key),
      clear: () => own.clear(),
      writes() {
        const mine = own.writes();
        const theirs = memory.writes();
        return { cleared: mine.cleared, entries: new Map([...mine.entries, ...theirs.entries]), bytes: mine.bytes + theirs.bytes };
      },
    };
  };

const commitSharedKeys =
  (commit: CommitWrites, keysOf: KeysOf): CommitWrites =>
  (runtime, transaction, plan) => {
    const { held, writes } = plan;
    if (held.actor.namespace !== AGENTS) return commit(runtime, transaction, plan);
    const below = (wanted: boolean): WriteSet => ({
      cleared: !wanted && writes.cleared,
      entries: new Map([...writes.entries].filter(([key]) => isShared(key) === wanted)),
      bytes: writes.bytes,
    });
    writeKv(transaction, { ...held, keys: keysOf(held) }, below(true), true);
    return commit(runtime, transaction, { ...plan, writes: below(false) });
  };

const withMemoryKeys =
  (keysOf: KeysOf) =>
  ({ kv, commit }: KelpieParts): Partial<KelpieParts> => ({ kv: shareMemoryKeys(kv, keysOf), commit: commitSharedKeys(commit, keysOf) });

export const unscopedKeys = kelpieBug({
  id: 'unscoped-keys',
  summary: 'All agents share the keys of their memory',
  violates: 'agent-linearizability',
  scenarios: ['agent-calls'],
  parts: withMemoryKeys(() => shared),
  repaired: withMemoryKeys(({ keys }) => keys),
});
