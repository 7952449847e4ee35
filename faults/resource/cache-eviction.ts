/**
 * Nodes restart with caches that expire at once (variant `tiny-cache`): actors leave memory right after each call, and lists of nodes are
 * read again every time.
 */
import { striking } from '../../src/core/fault.js';
import { SHUTDOWN } from '../../src/core/fault-effects.js';
import { downMax, LONG_EPISODE, parameters, servers } from '../parameters.js';
import { restartWithVariant } from '../restart-with-variant.js';

const VARIANT = 'tiny-cache';

export const cacheEviction = striking({
  id: 'resource/cache-eviction',
  summary: 'Nodes keep almost nothing in memory',
  needs: ['process', 'resource'],
  effects: [...SHUTDOWN, 'other-settings'],
  variant: VARIANT,
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(downMax) }, LONG_EPISODE),
  strike: (world, params) => restartWithVariant(world, params.nodes, VARIANT),
});
