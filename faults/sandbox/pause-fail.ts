/** A sandbox that cannot be paused cannot be kept for its actor. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LASTING_EPISODE, parameters, rate } from '../parameters.js';

export const pauseFail = judging('sandbox', {
  id: 'sandbox/pause-fail',
  summary: 'Sandboxes cannot be paused',
  needs: ['sandbox'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 700) }, LASTING_EPISODE),
  judge: (event, params, random) => (event.operation === 'pause' && hits(event, params, random) ? { kind: 'fail' } : undefined),
});
