/** The connection breaks in the middle of the response. The service has acted on the request. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LONG_EPISODE, parameters, rate } from '../parameters.js';

export const truncatedStream = judging('service', {
  id: 'service/truncated-stream',
  summary: 'Responses of external services are cut off',
  needs: ['service'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 1000) }, LONG_EPISODE),
  judge: (event, params, random) => (hits(event, params, random) ? { kind: 'fail', code: 'truncated', acted: true } : undefined),
});
