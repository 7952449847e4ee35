/** The service does not answer in time. The caller cannot know whether it acted on the request. */
import { judging } from '../../src/core/fault.js';
import type { Silence } from '../../src/core/seams.js';
import { callers, hits, LONG_EPISODE, oneOf, parameters, rate } from '../parameters.js';

const silence = oneOf<Silence>('closes', 'before-response', 'within-response');

export const timeout = judging('service', {
  id: 'service/timeout',
  summary: 'External services do not respond in time',
  needs: ['service'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 1000), silence }, LONG_EPISODE),
  judge: (event, params, random) =>
    hits(event, params, random) ? { kind: 'fail', code: 'timeout', acted: random.chance(1, 2), silence: params.silence } : undefined,
});
