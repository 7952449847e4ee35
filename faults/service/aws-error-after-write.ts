/** After a status of 500, a client cannot know whether its write has happened. The SDK repeats it, which sends a message twice. */
import { judging } from '../../src/core/fault.js';
import { callers, early, hits, LONG_EPISODE, parameters, rate } from '../parameters.js';

export const awsErrorAfterWrite = judging('aws', {
  id: 'service/aws-error-after-write',
  summary: 'S3, SQS and SNS respond with 500 after a write has taken effect',
  needs: ['aws'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 1000) }, early(LONG_EPISODE)),
  judge: (event, params, random) => (event.operation === 'written' && hits(event, params, random) ? { kind: 'fail' } : undefined),
});
