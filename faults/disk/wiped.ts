/** A server restarts with an empty disk, as after a replacement. It must not act as if it still knew what the old disk held. */
import { striking } from '../../src/core/fault.js';
import { CRASH } from '../../src/core/fault-effects.js';
import { downMax, serversWithLyingDisks, parameters } from '../parameters.js';

export const wiped = striking({
  id: 'disk/wiped',
  summary: 'Servers crash and restart with an empty disk',
  needs: ['disk', 'process'],
  effects: [...CRASH, 'disk-damage'],
  core: false,
  allowed: (budget) => budget.lyingDisksMax > 0 && budget.downMax > 0,
  ...parameters({ nodes: serversWithLyingDisks(downMax) }),
  strike(world, params) {
    const killed = params.nodes.filter((node) => world.kill(node, 'disk/wiped'));
    for (const node of killed) world.disk.wipe(node);
    return () => {
      for (const node of killed) world.restart(node);
    };
  },
});
