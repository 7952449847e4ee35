/** A leap second on some servers only: their wall clocks show one second twice, or skip one. */
import { striking } from '../../src/core/fault.js';
import { oneOf, parameters, servers } from '../parameters.js';
import { shiftedClocks, clockSkewMax } from '../shifted-clocks.js';

const SECOND_MICROS = 1_000_000;

export const leapSecond = striking({
  id: 'clock/leap-second',
  summary: 'Some servers see a leap second, inserted or skipped',
  needs: ['clock'],
  effects: ['clock'],
  disturbs: ['wall-clock'],
  core: false,
  allowed: (budget) => clockSkewMax(budget) >= SECOND_MICROS,
  ...parameters({ nodes: servers(), inserted: oneOf(true, false) }),
  strike(world, params) {
    const clocks = shiftedClocks(world);
    for (const node of params.nodes) clocks.shift(node, params.inserted ? -SECOND_MICROS : SECOND_MICROS);
    return clocks.restore;
  },
});
