/**
 * Nodes restart with room for a single actor (variant `tiny-capacity`). They refuse calls that would place another actor there, and these
 * calls must go elsewhere or be retried.
 */
import { striking } from '../../src/core/fault.js';
import { SHUTDOWN } from '../../src/core/fault-effects.js';
import { downMax, LONG_EPISODE, parameters, servers } from '../parameters.js';
import { restartWithVariant } from '../restart-with-variant.js';

export const callRejected = striking({
  id: 'cluster/call-rejected',
  summary: 'Nodes have room for one actor and refuse to host others',
  needs: ['process', 'cluster'],
  effects: [...SHUTDOWN, 'other-settings'],
  disturbs: ['processes', 'network'],
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(downMax) }, LONG_EPISODE),
  strike: (world, params) => restartWithVariant(world, params.nodes, 'tiny-capacity'),
});
