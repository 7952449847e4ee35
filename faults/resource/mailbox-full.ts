/**
 * Nodes restart with room for one pending call in each actor's mailbox (variant `tiny-mailbox`), so that two concurrent calls overflow it.
 */
import { striking } from '../../src/core/fault.js';
import { SHUTDOWN } from '../../src/core/fault-effects.js';
import { downMax, LONG_EPISODE, parameters, servers } from '../parameters.js';
import { restartWithVariant } from '../restart-with-variant.js';

const VARIANT = 'tiny-mailbox';

export const mailboxFull = striking({
  id: 'resource/mailbox-full',
  summary: 'Mailboxes of actors have room for one call',
  needs: ['process', 'resource'],
  effects: [...SHUTDOWN, 'other-settings'],
  variant: VARIANT,
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(downMax) }, LONG_EPISODE),
  strike: (world, params) => restartWithVariant(world, params.nodes, VARIANT),
});
