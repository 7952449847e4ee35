/** The wall clock jumps forward and back many times, as with two time sources that disagree. */
import { striking } from '../../src/core/fault.js';
import { amountWithin, setting, parameters, servers } from '../parameters.js';
import { CLOCK_MICROS_MAX, shiftedClocks, clockSkewMax } from '../shifted-clocks.js';

export const strobe = striking({
  id: 'clock/strobe',
  summary: 'Wall clocks of some servers jump forward and back many times',
  needs: ['clock'],
  effects: ['clock'],
  disturbs: ['wall-clock'],
  core: false,
  allowed: (budget) => clockSkewMax(budget) > 0,
  ...parameters({ nodes: servers(), micros: amountWithin(CLOCK_MICROS_MAX, clockSkewMax), periodMicros: setting(5_000, 1_000_000) }),
  strike(world, params) {
    const clocks = shiftedClocks(world);
    const jump = (micros: number): void => {
      for (const node of params.nodes) clocks.shift(node, micros);
      world.after(params.periodMicros, () => jump(-micros));
    };
    jump(params.micros);
    return clocks.restore;
  },
});
