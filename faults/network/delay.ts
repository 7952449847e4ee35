/** Each affected message waits for up to `micros`, so that messages also overtake each other. */
import { judgingPackets } from '../../src/core/fault.js';
import { addresses, amount, happens, parameters, rate, touches } from '../parameters.js';

export const delay = judgingPackets('send', {
  id: 'network/delay',
  summary: 'Messages to and from some addresses are delayed',
  needs: ['network'],
  effects: ['delay'],
  core: true,
  ...parameters({ rate: rate(20, 1000), among: addresses(), micros: amount(200, 3_000_000) }),
  judge(packet, params, random) {
    if (params.micros === 0 || !touches(packet, params.among)) return undefined;
    return happens(params.rate, random) ? { kind: 'delay', micros: random.between(1, params.micros) } : undefined;
  },
});
