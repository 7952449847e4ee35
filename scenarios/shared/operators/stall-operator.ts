/** The operator who looks after the list of stalled operations. Without one, an operation that can only fail would keep its actor for ever. */
import type { Micros } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import type { NodeAccess, NodeService } from '../../../src/kelpie/node-service.js';
import { stalledOperations } from '../../../src/kelpie/repeats/stalled-operations.js';
import type { StalledOperation } from '../../../src/kelpie/repeats/unfinished-records.js';
import { KelpieError } from '../../../src/kelpie/values/errors.js';

const PAUSE_MICROS: Micros = 3 * SECOND;

/** @param decide undefined leaves the operation alone. */
export function stallOperator(decide: (operation: StalledOperation, access: NodeAccess) => 'retry' | 'drop' | undefined): NodeService {
  let isStopped = false;
  const look = async (access: NodeAccess): Promise<void> => {
    // An idle node makes no request, which checks of quiet clusters would see.
    if (access.dispatcher.activations.every(({ entries }) => entries === 0)) return;
    const stalled = stalledOperations(access);
    const act = async (operation: StalledOperation): Promise<void> => {
      const order = isStopped ? undefined : decide(operation, access);
      if (order !== undefined) await stalled[order](operation);
    };
    await Promise.all((await stalled.list()).map(act));
  };
  const watch = async (access: NodeAccess): Promise<void> => {
    for (;;) {
      // Not a timer, which would count as one that the node holds.
      await access.runtime.platform.clock.sleep(PAUSE_MICROS);
      if (isStopped) return;
      await look(access).catch((error: unknown) => {
        // The operator of another node may have been quicker.
        if (!(error instanceof KelpieError)) throw error;
      });
    }
  };
  const stop = (): void => void (isStopped = true);
  return { name: 'stall-operator', start: (access) => void watch(access), drain: async () => stop(), stop };
}
