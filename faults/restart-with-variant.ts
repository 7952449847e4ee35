/** Restarts servers with other settings. Shared by the faults that consist of a bad configuration. */
import type { NodeId } from '../src/core/ports.js';
import type { World } from '../src/core/seams.js';

/** Stops each server gracefully and starts it with a variant of the scenario. The returned function restarts it with its own settings. */
export function restartWithVariant(world: World, nodes: readonly NodeId[], variant: string): () => void {
  const changed = nodes.filter((node) => world.reconfigure(node, variant));
  for (const node of changed) restart(world, node);
  return () => {
    for (const node of changed) {
      world.reconfigure(node, undefined);
      restart(world, node);
    }
  };
}

/** `world.restart` waits until the server has stopped. */
function restart(world: World, node: NodeId): void {
  if (world.stop(node)) world.restart(node);
}
