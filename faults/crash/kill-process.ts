/** A process gets SIGKILL, as from the out-of-memory killer. Its machine keeps what it wrote, synced or not, and closes its connections. */
import { striking } from '../../src/core/fault.js';
import { downMax, parameters, servers } from '../parameters.js';

export const killProcess = striking({
  id: 'crash/kill-process',
  summary: 'Processes are killed while their machines keep running',
  needs: ['process', 'simulation'],
  effects: ['kill'],
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(downMax) }),
  strike(world, params) {
    const killed = params.nodes.filter((node) => world.kill(node, 'SIGKILL', 'memory'));
    return () => {
      for (const node of killed) world.restart(node);
    };
  },
});
