/** SQS keeps copies of a message on several servers. One that misses the deletion delivers its copy again, with the same id. */
import { judging } from '../../src/core/fault.js';
import { callers, early, hits, LASTING_EPISODE, parameters, rate, setting } from '../parameters.js';

export const awsDuplicateMessage = judging('aws', {
  id: 'service/aws-duplicate-message',
  summary: 'A standard queue of SQS delivers a message twice',
  needs: ['aws'],
  effects: ['duplicate'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(200, 1000), withinMicros: setting(1_000, 10_000_000) }, early(LASTING_EPISODE)),
  judge: (event, params, random) =>
    event.operation === 'deliver' && hits(event, params, random)
      ? { kind: 'duplicate', micros: random.between(0, params.withinMicros) }
      : undefined,
});
