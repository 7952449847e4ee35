/** A client is closed while its call may be open. The call must end all the same. */
import type { Micros } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import { KelpieClient } from '../../../src/kelpie/calls/client.js';
import { notebook } from '../../shared/workloads/notebook-actors.js';
import type { TroublePart } from '../parts.js';

/** Longer than the deadline of the call. */
const END_MICROS_MAX: Micros = 150 * SECOND;

export const closedClients: TroublePart<{ readonly afterMicros: Micros }> = {
  name: 'closed clients',
  share: 0,
  draw: (random) => ({ afterMicros: random.pick([1, SECOND / 10, 3 * SECOND]) }),
  async perform(operator, { afterMicros }) {
    const { clock, nodes, begin } = operator;
    begin('closes a client during its call');
    const client = new KelpieClient(operator, { nodes });
    const call = client.invoke(notebook('b1'), 'read', null);
    await clock.sleep(afterMicros);
    // Healing waits for this act, so the bound of convergence does not apply yet.
    const limit = clock.after(END_MICROS_MAX, () => {
      throw new Error('the call of a closed client has not ended');
    });
    await client.close();
    await call;
    limit.cancel();
  },
};
