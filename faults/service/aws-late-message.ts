/** A standard queue only tries to keep the order. Later messages overtake one that is not visible yet. */
import { judging } from '../../src/core/fault.js';
import { callers, early, hits, LASTING_EPISODE, parameters, rate, setting } from '../parameters.js';

export const awsLateMessage = judging('aws', {
  id: 'service/aws-late-message',
  summary: 'A standard queue of SQS delivers a message late, and so out of order',
  needs: ['aws'],
  effects: ['delay'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(200, 700), withinMicros: setting(500_000, 10_000_000) }, early(LASTING_EPISODE)),
  judge: (event, params, random) =>
    event.operation === 'deliver' && hits(event, params, random)
      ? { kind: 'delay', micros: random.between(1, params.withinMicros) }
      : undefined,
});
