/** The service crashes while it handles a request, and may have acted on it. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LONG_EPISODE, parameters, rate } from '../parameters.js';

export const serverCrash = judging('service', {
  id: 'service/server-crash',
  summary: 'External services crash while they handle a request',
  needs: ['service'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 1000) }, LONG_EPISODE),
  judge: (event, params, random) => (hits(event, params, random) ? { kind: 'fail', code: 'reset', acted: random.chance(1, 2) } : undefined),
});
