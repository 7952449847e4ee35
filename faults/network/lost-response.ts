/** A server has processed a request, and the connection breaks before its response arrives. The client cannot know whether it took effect. */
import { judging } from '../../src/core/fault.js';
import { addresses, happens, LONG_EPISODE, parameters, rate, touches } from '../parameters.js';

export const lostResponse = judging('connection', {
  id: 'network/lost-response',
  summary: 'Requests are processed, and their connections break before the response',
  needs: ['connections'],
  effects: ['connection-error'],
  core: false,
  ...parameters({ addresses: addresses(), rate: rate(50, 500) }, LONG_EPISODE),
  judge: (event, params, random) =>
    event.operation === 'respond' && touches(event, params.addresses) && happens(params.rate, random) ? { kind: 'fail' } : undefined,
});
