/** Nothing listens at the address of the service, so the request certainly had no effect. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LONG_EPISODE, parameters, rate } from '../parameters.js';

export const refused = judging('service', {
  id: 'service/refused',
  summary: 'External services refuse or close connections, and do not act',
  needs: ['service'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 1000) }, LONG_EPISODE),
  judge: (event, params, random) => (hits(event, params, random) ? { kind: 'fail', code: 'refused', acted: false } : undefined),
});
