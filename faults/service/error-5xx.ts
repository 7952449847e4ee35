/** The service reports a failure of its own. It may have acted on the request before. */
import { judging } from '../../src/core/fault.js';
import { callers, oneOf, hits, LONG_EPISODE, parameters, rate } from '../parameters.js';

export const error5xx = judging('service', {
  id: 'service/error-5xx',
  summary: 'External services respond with 500, 502, 503 or 504',
  needs: ['service'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 1000), status: oneOf(500, 502, 503, 504) }, LONG_EPISODE),
  judge: (event, params, random) =>
    hits(event, params, random) ? { kind: 'status', status: params.status, headers: {}, acted: random.chance(1, 2) } : undefined,
});
