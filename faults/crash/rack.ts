/** Neighbouring servers share a rack and lose power almost together. They are as many as may be down at once. */
import { striking } from '../../src/core/fault.js';
import { POWER_LOSS } from '../../src/core/fault-effects.js';
import { amount, downMax, nodeNames, parameters } from '../parameters.js';

/** Servers that follow each other in boot order. */
const rackmates = nodeNames((random, budget) => {
  const size = Math.min(downMax(budget), budget.nodes.length);
  const first = random.int(budget.nodes.length - size + 1);
  return budget.nodes.slice(first, first + size);
});

export const rack = striking({
  id: 'crash/rack',
  summary: 'All servers of a rack crash almost at the same time',
  needs: ['process'],
  effects: POWER_LOSS,
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: rackmates, spreadMicros: amount(1, 50_000) }),
  strike(world, params) {
    const killed: string[] = [];
    for (const node of params.nodes) {
      world.after(params.spreadMicros === 0 ? 0 : world.random.int(params.spreadMicros), () => {
        if (world.kill(node, 'crash/rack', 'power')) killed.push(node);
      });
    }
    return () => {
      for (const node of killed) world.restart(node);
    };
  },
});
