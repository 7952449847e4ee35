/** Two servers restart with each other's disk, as when volumes are attached to the wrong machines. Healing does not swap them back. */
import { striking } from '../../src/core/fault.js';
import { CRASH } from '../../src/core/fault-effects.js';
import { serversWithLyingDisks, parameters } from '../parameters.js';

const two = (): number => 2;

export const swapped = striking({
  id: 'disk/swapped',
  summary: "Two servers crash and restart with each other's disk",
  needs: ['disk', 'process'],
  effects: [...CRASH, 'disk-damage'],
  core: false,
  allowed: (budget) => budget.lyingDisksMax >= 2 && budget.downMax >= 2,
  ...parameters({ nodes: serversWithLyingDisks(two, 2) }),
  strike(world, params) {
    const killed = params.nodes.filter((node) => world.kill(node, 'disk/swapped'));
    const [one, other] = killed;
    if (one !== undefined && other !== undefined) world.disk.swap(one, other);
    return () => {
      for (const node of killed) world.restart(node);
    };
  },
});
