/** Almost all messages are fast, and very few are very slow. Latency in data centres is distributed like this. */
import { judgingPackets } from '../../src/core/fault.js';
import { addresses, amount, happens, LONG_EPISODE, parameters, rate, touches } from '../parameters.js';

export const tailLatency = judgingPackets('send', {
  id: 'network/tail-latency',
  summary: 'A few messages in a thousand are very late',
  needs: ['network'],
  effects: ['delay'],
  core: true,
  ...parameters({ rate: rate(1, 20), among: addresses(), micros: amount(100_000, 20_000_000) }, LONG_EPISODE),
  judge(packet, params, random) {
    if (params.micros === 0 || !touches(packet, params.among)) return undefined;
    return happens(params.rate, random) ? { kind: 'delay', micros: params.micros } : undefined;
  },
});
