/**
 * Deactivation saves an extra copy of the state, and activation prefers this copy. After a crash, which saves no copy, an old copy
 * overrides everything that was committed since.
 */
import type { SaveOnDeactivate } from '../../src/kelpie/actor/activation.js';
import type { ActorKey } from '../../src/kelpie/values/ids.js';
import { fromUtf8, utf8 } from '../../src/kelpie/values/json.js';
import { type LoadActor, sealState } from '../../src/kelpie/actor/actor-memory.js';
import { readSealed, writeSealed } from '../../src/kelpie/storage/sealed.js';
import { inTransaction } from '../../src/kelpie/storage/store.js';
import type { Bytes } from '../../src/core/ports.js';
import { kelpieBug } from './bug.js';

// Outside the keys of Kelpie, where its audit would report them.
const blobKey = (actor: ActorKey): Bytes => utf8(`blobs/${actor}`);
const blobChunks = (actor: ActorKey): Bytes => utf8(`blobs-chunks/${actor}/`);

const saveCopy =
  (deactivate: SaveOnDeactivate): SaveOnDeactivate =>
  async (access) => {
    const outcome = await deactivate(access);
    const { runtime, held, memory } = access;
    const { key } = held.actor;
    const { committed } = memory;
    if (committed === undefined) return outcome;
    try {
      await inTransaction(runtime, `blob of ${key}`, async (transaction) =>
        writeSealed(transaction, blobKey(key), () => blobChunks(key), sealState(committed), true),
      );
    } catch {
      // The state itself is committed already.
    }
    return outcome;
  };

const loadCopyFirst =
  (load: LoadActor, isUpToDate: (copy: number, stored: number | null) => boolean): LoadActor =>
  async (runtime, held) => {
    const { key } = held.actor;
    const [loaded, { value: blob }] = await Promise.all([
      load(runtime, held),
      inTransaction(runtime, `blob of ${key}`, (transaction) =>
        readSealed(transaction, runtime.parts.readValue, blobKey(key), () => blobChunks(key), `blob of ${key}`),
      ),
    ]);
    if (blob === undefined || !isUpToDate(blob.checksum, loaded.checksum)) return loaded;
    return { ...loaded, text: fromUtf8(blob.value), checksum: blob.checksum };
  };

export const staleBlobWins = kelpieBug({
  id: 'stale-blob-wins',
  summary: 'After a crash an old copy of the state overrides newer commits',
  violates: 'transaction-atomicity',
  scenarios: ['failing-nodes'],
  parts: ({ load, deactivate }) => ({ load: loadCopyFirst(load, () => true), deactivate: saveCopy(deactivate) }),
  repaired: ({ load, deactivate }) => ({ load: loadCopyFirst(load, (copy, stored) => copy === stored), deactivate: saveCopy(deactivate) }),
});
