/** A server is down for most of the chaos phase. It returns when the others have adapted to its absence. */
import { striking } from '../../src/core/fault.js';
import { CRASH } from '../../src/core/fault-effects.js';
import { parameters, servers, single } from '../parameters.js';

const MOST = { shortestMicros: 30_000_000, longest: { numerator: 9, denominator: 10 } } as const;

export const lateReturn = striking({
  id: 'crash/late-return',
  summary: 'A server is down for a long time and then returns',
  needs: ['process'],
  effects: CRASH,
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(single) }, MOST),
  strike(world, params) {
    const killed = params.nodes.filter((node) => world.kill(node, 'crash/late-return'));
    return () => {
      for (const node of killed) world.restart(node);
    };
  },
});
