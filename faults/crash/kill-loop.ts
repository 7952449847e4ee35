/** A process crashes again soon after each start, so that its recovery is interrupted too. */
import { striking } from '../../src/core/fault.js';
import { CRASH } from '../../src/core/fault-effects.js';
import { downMax, LONG_EPISODE, setting, parameters, servers } from '../parameters.js';

export const killLoop = striking({
  id: 'crash/kill-loop',
  summary: 'Servers crash again soon after each start',
  needs: ['process'],
  effects: CRASH,
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(downMax), upMicros: setting(10_000, 3_000_000), downMicros: setting(1_000, 1_000_000) }, LONG_EPISODE),
  strike(world, params) {
    const down = new Set<string>();
    const die = (): void => {
      for (const node of params.nodes) if (world.kill(node, 'crash/kill-loop')) down.add(node);
      world.after(params.downMicros, live);
    };
    const live = (): void => {
      for (const node of down) world.restart(node);
      down.clear();
      world.after(params.upMicros, die);
    };
    die();
    return () => {
      for (const node of down) world.restart(node);
    };
  },
});
