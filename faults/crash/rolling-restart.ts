/** A deployment: one server after the other gets SIGTERM and starts again. The next one follows when it is up. */
import { striking } from '../../src/core/fault.js';
import { SHUTDOWN } from '../../src/core/fault-effects.js';
import { LONG_EPISODE, parameters, servers, setting } from '../parameters.js';

export const rollingRestart = striking({
  id: 'crash/rolling-restart',
  summary: 'Servers get SIGTERM and restart, one after the other',
  needs: ['process', 'simulation'],
  effects: SHUTDOWN,
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(), stepMicros: setting(20_000, 1_000_000) }, LONG_EPISODE),
  strike(world, { nodes, stepMicros }) {
    const next = (nth: number): void => {
      const node = nodes[nth];
      if (node === undefined) return;
      // The budget refuses it while the previous server is still down.
      const isStopped = world.stop(node);
      if (isStopped) world.restart(node);
      world.after(stepMicros, () => next(isStopped ? nth + 1 : nth));
    };
    next(0);
  },
});
