/** A power loss reverts directories to their last fsync: files that were created, renamed or removed since then are as before. */
import { striking } from '../../src/core/fault.js';
import { POWER_LOSS } from '../../src/core/fault-effects.js';
import { downMax, setting, parameters, servers } from '../parameters.js';
import { powerLoss } from '../power-loss.js';

export const renameLost = striking({
  id: 'disk/rename-lost',
  summary: 'A power loss undoes new, renamed and removed files that were not synced',
  needs: ['disk', 'process'],
  effects: POWER_LOSS,
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(downMax), crashAfterMicros: setting(1, 1_000_000) }),
  strike: (world, params) => powerLoss(world, params, 'lose-names'),
});
