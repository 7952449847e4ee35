/** Nodes restart with a very short queue for the calls of all their actors (variant `tiny-queue`), so that one slow actor fills it. */
import { striking } from '../../src/core/fault.js';
import { SHUTDOWN } from '../../src/core/fault-effects.js';
import { downMax, LONG_EPISODE, parameters, servers } from '../parameters.js';
import { restartWithVariant } from '../restart-with-variant.js';

const VARIANT = 'tiny-queue';

export const queueFull = striking({
  id: 'resource/queue-full',
  summary: 'The call queue of a node is very short',
  needs: ['process', 'resource'],
  effects: [...SHUTDOWN, 'other-settings'],
  variant: VARIANT,
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(downMax) }, LONG_EPISODE),
  strike: (world, params) => restartWithVariant(world, params.nodes, VARIANT),
});
