/**
 * Each key write is committed at once in a transaction of its own, while the state is committed at the end of the invocation. A failure in
 * between leaves keys that do not match the state.
 */
import { type InvocationKv, type MakeKv, NO_WRITES, StoreView } from '../../src/kelpie/storage/kv.js';
import { writeKv } from '../../src/kelpie/storage/commit.js';
import { inTransaction } from '../../src/kelpie/storage/store.js';
import { kelpieBug } from './bug.js';

/** The keys of an actor, with a buffer and a transaction of its own for each operation. */
const writeThrough =
  (buffered: MakeKv): MakeKv =>
  (runtime, held, _view, ended) => {
    const once = (): InvocationKv => buffered(runtime, held, new StoreView(runtime), ended);
    const through = async (write: (kv: InvocationKv) => Promise<void>): Promise<void> => {
      const kv = once();
      await write(kv);
      await inTransaction(runtime, `write of ${held.actor.key}`, async (transaction) => writeKv(transaction, held, kv.writes(), true));
    };
    return {
      get: (key) => once().get(key),
      has: (key) => once().has(key),
      list: (prefix, options) => once().list(prefix, options),
      range: (begin, end, options) => once().range(begin, end, options),
      set: (key, value) => through((kv) => kv.set(key, value)),
      delete: (key) => through((kv) => kv.delete(key)),
      clear: () => through((kv) => kv.clear()),
      writes: () => NO_WRITES,
    };
  };

export const kvWriteThrough = kelpieBug({
  id: 'kv-write-through',
  summary: 'Keys are written to the database at once, and the state only at the end',
  spec: { module: 'KelpieActorState', config: 'WriteThrough' },
  violates: 'no-partial-state',
  scenarios: ['actor-lifecycle'],
  parts: (correct) => ({ kv: writeThrough(correct.kv) }),
});
