/** Arriving datagrams are held back for a moment, so that later ones overtake them. None is lost. */
import { judgingPackets } from '../../src/core/fault.js';
import { addresses, amount, happens, parameters, rate, touches } from '../parameters.js';

export const reorder = judgingPackets('arrive', {
  id: 'network/reorder',
  summary: 'Messages arrive out of order (not on TCP)',
  needs: ['network'],
  effects: ['delay'],
  onlyDatagrams: true,
  core: true,
  ...parameters({ rate: rate(50, 700), among: addresses(), windowMicros: amount(100, 100_000) }),
  judge(packet, params, random) {
    if (packet.carrier !== 'datagram' || params.windowMicros === 0) return undefined;
    if (!touches(packet, params.among) || !happens(params.rate, random)) return undefined;
    return { kind: 'delay', micros: random.between(1, params.windowMicros) };
  },
});
