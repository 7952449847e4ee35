/** A machine loses power when the episode begins, and boots when it ends. Seeds do not draw it: it is what happens to a host at a step. */
import { striking } from '../../src/core/fault.js';
import { POWER_LOSS } from '../../src/core/fault-effects.js';
import { downMax, oneOf, parameters, servers } from '../parameters.js';

export const powerLossNow = striking({
  id: 'crash/power-loss',
  summary: 'Servers lose power, and their peers are not notified (scripted cases only)',
  needs: ['process'],
  effects: POWER_LOSS,
  disturbs: ['processes', 'disk'],
  core: false,
  scripted: true,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(downMax), disk: oneOf('lose', 'mixed', 'keep', 'tear', 'reorder', 'lose-names') }),
  effectsWith: ({ disk }) => (disk === 'keep' ? ['kill', 'vanish'] : POWER_LOSS),
  strike(world, { nodes, disk }) {
    const killed = nodes.filter((node) => {
      world.disk.crashBehaviour(node, disk);
      const isKilled = world.kill(node, `power loss (${disk})`, 'power');
      world.disk.crashBehaviour(node, undefined);
      return isKilled;
    });
    return () => {
      for (const node of killed) world.restart(node);
    };
  },
});
