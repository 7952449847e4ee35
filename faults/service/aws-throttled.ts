/** The request has no effect. The SDK tries three times by default, so only a high rate reaches the program. */
import { judging } from '../../src/core/fault.js';
import { callers, early, hits, LONG_EPISODE, parameters, rate } from '../parameters.js';

export const awsThrottled = judging('aws', {
  id: 'service/aws-throttled',
  summary: 'S3 responds with SlowDown, and SQS and SNS with ThrottlingException',
  needs: ['aws'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 1000) }, early(LONG_EPISODE)),
  judge: (event, params, random) => (event.operation === 'request' && hits(event, params, random) ? { kind: 'fail' } : undefined),
});
