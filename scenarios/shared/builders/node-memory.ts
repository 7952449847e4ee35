/** Makes the nodes of a run report the sizes of their collections, which `memory-returns` judges. */
import { Attached } from '../../../src/core/attached.js';
import type { NodeService } from '../../../src/kelpie/node-service.js';
import type { Runtime } from '../../../src/kelpie/runtime.js';
import type { Clock, Micros, NodeId } from '../../../src/core/ports.js';
import type { Hosts } from '../../../src/core/hosts.js';

/** Longer than a node waits for a call or a migration whose other side has died, with `KELPIE_KNOBS`. */
const WAIT_MICROS_MAX: Micros = 70_000_000;
/** Pauses grow, so that they cannot keep step with periodic work. */
const FIRST_PAUSE_MICROS: Micros = 50_000;

const runtimes = new Attached<Hosts, Map<NodeId, Runtime>>();

export const memoryProbe = (hosts: Hosts): NodeService => ({
  name: 'memory-probe',
  start({ runtime }) {
    runtimes.set(hosts, (runtimes.get(hosts) ?? new Map<NodeId, Runtime>()).set(runtime.node, runtime));
  },
});

/** Asks each node again until each of its collections of work has been empty once. */
export async function auditMemory(clock: Clock, hosts: Hosts, waitMicrosMax = WAIT_MICROS_MAX): Promise<void> {
  const untilMicros = clock.monotonicMicros() + waitMicrosMax;
  const busy = new Map<Runtime, readonly string[] | undefined>([...(runtimes.get(hosts)?.values() ?? [])].map((one) => [one, undefined]));
  for (let pause = FIRST_PAUSE_MICROS; ; pause += Math.ceil(pause / 4)) {
    for (const [runtime, before] of busy) {
      busy.delete(runtime);
      // The timer of a dead process never fires.
      runtime.platform.clock.after(0, () => {
        const collections = runtime.emitter.sizes().filter(({ entries }) => entries > 0);
        runtime.emitter.emit({ type: 'node.sizes', collections });
        const names = collections.filter(({ name, per }) => per === 'work' && before?.includes(name) !== false).map(({ name }) => name);
        if (names.length > 0) busy.set(runtime, names);
      });
    }
    // The last report is made at the limit, so that all work has had that time.
    const leftMicros = untilMicros - clock.monotonicMicros();
    await clock.sleep(Math.max(FIRST_PAUSE_MICROS, Math.min(pause, leftMicros)));
    if (busy.size === 0 || leftMicros <= 0) return;
  }
}
