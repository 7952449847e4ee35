/** A proxy or firewall resets single connections. Other connections between the same hosts continue. */
import { judging } from '../../src/core/fault.js';
import { addresses, happens, LONG_EPISODE, parameters, rate, touches } from '../parameters.js';

export const connectionReset = judging('connection', {
  id: 'network/connection-reset',
  summary: 'Single connections are reset while they are used',
  needs: ['connections'],
  effects: ['connection-error'],
  core: false,
  ...parameters({ addresses: addresses(), rate: rate(20, 300) }, LONG_EPISODE),
  judge: (event, params, random) =>
    event.operation !== 'lookup' && touches(event, params.addresses) && happens(params.rate, random) ? { kind: 'fail' } : undefined,
});
