/** The service rejects the request and does not act on it. */
import { judging } from '../../src/core/fault.js';
import { callers, oneOf, hits, LONG_EPISODE, parameters, rate } from '../parameters.js';

export const error4xx = judging('service', {
  id: 'service/error-4xx',
  summary: 'External services respond with 400, 403, 404, 409 or 422',
  needs: ['service'],
  effects: ['service-error'],
  onlyByName: true,
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 1000), status: oneOf(400, 403, 404, 409, 422) }, LONG_EPISODE),
  judge: (event, params, random) =>
    hits(event, params, random) ? { kind: 'status', status: params.status, headers: {}, acted: false } : undefined,
});
