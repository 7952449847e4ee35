/** Each wall clock is wrong by a different amount, so a timestamp of one server lies in the past or future of another. */
import { striking } from '../../src/core/fault.js';
import { amountWithin, LONG_EPISODE, parameters, servers } from '../parameters.js';
import { CLOCK_MICROS_MAX, shiftedClocks, clockSkewMax } from '../shifted-clocks.js';

export const skew = striking({
  id: 'clock/skew',
  summary: 'Wall clocks of some servers are wrong, each by its own amount',
  needs: ['clock'],
  effects: ['clock'],
  disturbs: ['wall-clock'],
  core: false,
  allowed: (budget) => clockSkewMax(budget) > 0,
  ...parameters({ nodes: servers(), micros: amountWithin(CLOCK_MICROS_MAX, clockSkewMax) }, LONG_EPISODE),
  strike(world, params) {
    const clocks = shiftedClocks(world);
    for (const node of params.nodes) clocks.shift(node, world.random.between(-params.micros, params.micros));
    return clocks.restore;
  },
});
