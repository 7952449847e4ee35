/** The everyday restart: servers get SIGTERM, finish their work, and start again when the episode ends. */
import { striking } from '../../src/core/fault.js';
import { SHUTDOWN } from '../../src/core/fault-effects.js';
import { nodesOrRole, resolveTarget, downMax, parameters, servers } from '../parameters.js';

export const gracefulStop = striking({
  id: 'crash/graceful-stop',
  summary: 'Servers stop gracefully and start again when the episode ends',
  needs: ['process'],
  effects: SHUTDOWN,
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(downMax), aim: nodesOrRole }),
  target: resolveTarget,
  strike(world, params) {
    const stopped = params.nodes.filter((node) => world.stop(node));
    return () => {
      for (const node of stopped) world.restart(node);
    };
  },
});
