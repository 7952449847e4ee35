/** Nodes restart with every limit as small as it may be (variant `tiny-buffers`). */
import { striking } from '../../src/core/fault.js';
import { SHUTDOWN } from '../../src/core/fault-effects.js';
import { downMax, LONG_EPISODE, parameters, servers } from '../parameters.js';
import { restartWithVariant } from '../restart-with-variant.js';

const VARIANT = 'tiny-buffers';

export const tinyBuffers = striking({
  id: 'resource/tiny-buffers',
  summary: 'All queues and limits of a node are as small as allowed',
  needs: ['process', 'resource'],
  effects: [...SHUTDOWN, 'other-settings'],
  variant: VARIANT,
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(downMax) }, LONG_EPISODE),
  strike: (world, params) => restartWithVariant(world, params.nodes, VARIANT),
});
