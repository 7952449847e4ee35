/** The wall clock jumps backward once, as when a time service corrects it. Healing sets it right. */
import { striking } from '../../src/core/fault.js';
import { amountWithin, parameters, servers } from '../parameters.js';
import { CLOCK_MICROS_MAX, shiftedClocks, clockSkewMax } from '../shifted-clocks.js';

export const jumpBackward = striking({
  id: 'clock/jump-backward',
  summary: 'Wall clocks of some servers jump backward',
  needs: ['clock'],
  effects: ['clock'],
  disturbs: ['wall-clock'],
  core: false,
  allowed: (budget) => clockSkewMax(budget) > 0,
  ...parameters({ nodes: servers(), micros: amountWithin(CLOCK_MICROS_MAX, clockSkewMax) }),
  strike(world, params) {
    const clocks = shiftedClocks(world);
    for (const node of params.nodes) clocks.shift(node, -params.micros);
    return clocks.restore;
  },
});
