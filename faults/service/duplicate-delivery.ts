/** A proxy repeats a request: the service acts on it twice, and the caller gets one answer. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LONG_EPISODE, parameters, rate } from '../parameters.js';

export const duplicateDelivery = judging('service', {
  id: 'service/duplicate-delivery',
  summary: 'External services receive a request twice',
  needs: ['service'],
  effects: ['duplicate'],
  onlyByName: true,
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 1000) }, LONG_EPISODE),
  judge: (event, params, random) => (hits(event, params, random) ? { kind: 'duplicate' } : undefined),
});
