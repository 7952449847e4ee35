/**
 * A process is paused, as by garbage collection, SIGSTOP or the migration of a virtual machine, while the clocks continue. It does not
 * notice.
 */
import { striking } from '../../src/core/fault.js';
import { nodesOrRole, resolveTarget, downMax, parameters, servers } from '../parameters.js';

export const pause = striking({
  id: 'schedule/pause',
  summary: 'Servers are paused and resume when the episode ends',
  needs: ['process', 'schedule'],
  effects: ['pause'],
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(downMax), aim: nodesOrRole }, { shortestMicros: 5_000, longest: { numerator: 3, denominator: 4 } }),
  target: resolveTarget,
  strike(world, params) {
    const paused = params.nodes.filter((node) => world.pause(node, params.durationMicros));
    return () => {
      for (const node of paused) world.resume(node);
    };
  },
});
