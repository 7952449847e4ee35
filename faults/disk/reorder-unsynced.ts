/** After a power loss a later write may be there and an earlier one not. Only fsync guarantees an order. */
import { striking } from '../../src/core/fault.js';
import { POWER_LOSS } from '../../src/core/fault-effects.js';
import { downMax, setting, parameters, servers } from '../parameters.js';
import { powerLoss } from '../power-loss.js';

export const reorderUnsynced = striking({
  id: 'disk/reorder-unsynced',
  summary: 'A power loss keeps later writes and discards earlier ones',
  needs: ['disk', 'process'],
  effects: POWER_LOSS,
  core: true,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(downMax), crashAfterMicros: setting(1, 1_000_000) }),
  strike: (world, params) => powerLoss(world, params, 'reorder'),
});
