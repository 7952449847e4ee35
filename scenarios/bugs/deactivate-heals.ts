/**
 * A state that could not be committed is kept aside, and deactivation saves it after all: without the keys that belong to it, without the
 * fencing token, and although the caller got an error.
 */
import type { SaveOnDeactivate } from '../../src/kelpie/actor/activation.js';
import { type ActorMemory, type Rollback, sealState } from '../../src/kelpie/actor/actor-memory.js';
import { writeSealed } from '../../src/kelpie/storage/sealed.js';
import { inTransaction } from '../../src/kelpie/storage/store.js';
import { kelpieBug } from './bug.js';

const unsaved = new WeakMap<ActorMemory, string>();

const rollbackAndKeep =
  (rollback: Rollback): Rollback =>
  (memory) => {
    const text = JSON.stringify(memory.state) as string | undefined;
    if (text !== undefined && text !== memory.committed) unsaved.set(memory, text);
    rollback(memory);
  };

const saveKeptState =
  (deactivate: SaveOnDeactivate): SaveOnDeactivate =>
  async (access) => {
    const { runtime, held, memory } = access;
    const text = unsaved.get(memory);
    try {
      if (text !== undefined) {
        await inTransaction(runtime, `last save of ${held.actor.key}`, async (transaction) =>
          writeSealed(transaction, held.keys.state, () => held.keys.stateChunks, sealState(text), true),
        );
      }
    } catch {
      // The caller got an error already, so a failure here changes nothing.
    }
    return deactivate(access);
  };

export const deactivateHeals = kelpieBug({
  id: 'deactivate-heals',
  summary: 'Deactivation saves the state of a failed invocation, without its keys',
  spec: { module: 'KelpieActorState', config: 'DeactivateHeals' },
  violates: 'no-partial-state',
  scenarios: ['failing-commits'],
  parts: ({ rollback, deactivate }) => ({ rollback: rollbackAndKeep(rollback), deactivate: saveKeptState(deactivate) }),
});
