/** A standard queue only tries to keep the order. Later messages overtake one that is not visible yet. */
import { judging } from '../../src/core/fault.js';
import { amount, happens, LASTING_EPISODE, parameters, rate } from '../parameters.js';

export const awsLateMessage = judging('aws', {
  id: 'service/aws-late-message',
  summary: 'A standard queue of SQS delivers a message late, and so out of order',
  needs: ['aws'],
  effects: ['delay'],
  core: false,
  ...parameters({ rate: rate(200, 700), micros: amount(10_000, 10_000_000) }, LASTING_EPISODE),
  judge: (event, params, random) =>
    event.operation === 'deliver' && happens(params.rate, random) ? { kind: 'delay', micros: random.between(1, params.micros) } : undefined,
});
