/** A power loss leaves an unsynced write half done: a prefix of the data is stored, or some of its sectors. */
import { striking } from '../../src/core/fault.js';
import { POWER_LOSS } from '../../src/core/fault-effects.js';
import { downMax, setting, parameters, servers } from '../parameters.js';
import { powerLoss } from '../power-loss.js';

export const tornWrite = striking({
  id: 'disk/torn-write',
  summary: 'A power loss leaves unsynced writes half done',
  needs: ['disk', 'process'],
  effects: POWER_LOSS,
  core: true,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(downMax), crashAfterMicros: setting(1, 1_000_000) }),
  strike: (world, params) => powerLoss(world, params, 'tear'),
});
