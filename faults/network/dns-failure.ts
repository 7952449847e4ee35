/** The resolver does not answer. Open connections and addresses that a program already knows keep working. */
import { judging } from '../../src/core/fault.js';
import { addresses, happens, LONG_EPISODE, parameters, rate, touches } from '../parameters.js';

export const dnsFailure = judging('connection', {
  id: 'network/dns-failure',
  summary: 'Lookups of host names fail with EAI_AGAIN',
  needs: ['connections'],
  effects: ['connection-error'],
  core: false,
  ...parameters({ addresses: addresses(), rate: rate(200, 1000) }, LONG_EPISODE),
  judge: (event, params, random) =>
    event.operation === 'lookup' && touches(event, params.addresses) && happens(params.rate, random) ? { kind: 'fail' } : undefined,
});
