/** A time service corrects the wall clock in small steps, so that seconds are slightly longer or shorter. */
import { striking } from '../../src/core/fault.js';
import { LONG_EPISODE, parameters, servers, signedAmountWithin } from '../parameters.js';
import { CLOCK_MICROS_MAX, shiftedClocks, clockSkewMax } from '../shifted-clocks.js';

/** Steps of one correction. */
const STEPS = 50;

export const slew = striking({
  id: 'clock/slew',
  summary: 'Wall clocks of some servers are adjusted in many small steps',
  needs: ['clock'],
  effects: ['clock'],
  disturbs: ['wall-clock'],
  core: false,
  allowed: (budget) => clockSkewMax(budget) > 0,
  ...parameters({ nodes: servers(), micros: signedAmountWithin(CLOCK_MICROS_MAX, clockSkewMax) }, LONG_EPISODE),
  strike(world, params) {
    const clocks = shiftedClocks(world);
    const step = Math.trunc(params.micros / STEPS);
    const move = (done: number): void => {
      for (const node of params.nodes) clocks.shift(node, done < STEPS - 1 ? step : params.micros - step * (STEPS - 1));
      if (done < STEPS - 1) world.after(Math.max(1, Math.floor(params.durationMicros / STEPS)), () => move(done + 1));
    };
    move(0);
    return clocks.restore;
  },
});
