/** Processes die without warning and restart when the episode ends. Memory is lost; the disk is as the crash left it. */
import { striking } from '../../src/core/fault.js';
import { CRASH } from '../../src/core/fault-effects.js';
import { nodesOrRole, resolveTarget, downMax, parameters, servers } from '../parameters.js';

export const kill = striking({
  id: 'crash/kill',
  summary: 'Servers crash and restart when the episode ends',
  needs: ['process'],
  effects: CRASH,
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(downMax), aim: nodesOrRole }),
  target: resolveTarget,
  strike(world, params) {
    const killed = params.nodes.filter((node) => world.kill(node, 'crash/kill'));
    return () => {
      for (const node of killed) world.restart(node);
    };
  },
});
