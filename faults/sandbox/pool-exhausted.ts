/** Sandboxes that run go on, but no other can be started. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LASTING_EPISODE, parameters, rate } from '../parameters.js';

export const poolExhausted = judging('sandbox', {
  id: 'sandbox/pool-exhausted',
  summary: 'The host of the sandboxes accepts no new one',
  needs: ['sandbox'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(500, 1000) }, LASTING_EPISODE),
  judge: (event, params, random) => (event.operation === 'create' && hits(event, params, random) ? { kind: 'fail' } : undefined),
});
