/** After a power loss only synced data is left. */
import { striking } from '../../src/core/fault.js';
import { POWER_LOSS } from '../../src/core/fault-effects.js';
import { downMax, setting, parameters, servers } from '../parameters.js';
import { powerLoss } from '../power-loss.js';

export const lostUnsynced = striking({
  id: 'disk/lost-unsynced',
  summary: 'A power loss discards all writes that were not synced',
  needs: ['disk', 'process'],
  effects: POWER_LOSS,
  core: true,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(downMax), crashAfterMicros: setting(1, 1_000_000) }),
  strike: (world, params) => powerLoss(world, params, 'lose'),
});
