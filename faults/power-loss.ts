/** A power loss, shared by the faults that decide what happens to unsynced writes. */
import type { Micros, NodeId } from '../src/core/ports.js';
import type { CrashBehaviour, World } from '../src/core/seams.js';

/** Crashes the servers `crashAfterMicros` into the episode, with this behaviour of their disks, and restarts them when it ends. */
export function powerLoss(
  world: World,
  params: { readonly nodes: readonly NodeId[]; readonly durationMicros: Micros; readonly crashAfterMicros: Micros },
  behaviour: CrashBehaviour,
): () => void {
  for (const node of params.nodes) world.disk.crashBehaviour(node, behaviour);
  const killed: NodeId[] = [];
  // In a short episode the crash comes by its half, so that the servers are down for a while.
  world.after(Math.min(params.crashAfterMicros, Math.floor(params.durationMicros / 2)), () => {
    for (const node of params.nodes) if (world.kill(node, `power loss (${behaviour})`, 'power')) killed.push(node);
  });
  return () => {
    for (const node of params.nodes) world.disk.crashBehaviour(node, undefined);
    for (const node of killed) world.restart(node);
  };
}
