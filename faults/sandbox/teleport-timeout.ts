/** The connection to the host stays open and carries nothing. Only a time-out ends the wait. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LASTING_EPISODE, parameters, rate } from '../parameters.js';

export const teleportTimeout = judging('sandbox', {
  id: 'sandbox/teleport-timeout',
  summary: 'Files stop on their way to a new sandbox',
  needs: ['sandbox'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(50, 500) }, LASTING_EPISODE),
  judge: (event, params, random) => (event.operation === 'receive' && hits(event, params, random) ? { kind: 'hang' } : undefined),
});
