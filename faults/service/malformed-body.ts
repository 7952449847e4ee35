/** The response is complete and reports success, but its body is damaged. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LONG_EPISODE, parameters, rate } from '../parameters.js';

export const malformedBody = judging('service', {
  id: 'service/malformed-body',
  summary: 'External services respond with a damaged body',
  needs: ['service'],
  effects: ['bad-data'],
  onlyByName: true,
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 1000) }, LONG_EPISODE),
  judge: (event, params, random) => (hits(event, params, random) ? { kind: 'garble' } : undefined),
});
