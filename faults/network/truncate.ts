/** Messages arrive cut short. The receiver must detect it by the length in the frame. */
import { judgingPackets } from '../../src/core/fault.js';
import { addresses, happens, parameters, rate, touches } from '../parameters.js';

export const truncate = judgingPackets('send', {
  id: 'network/truncate',
  summary: 'Messages arrive cut short (not on TCP)',
  needs: ['network'],
  effects: ['bad-data'],
  onlyDatagrams: true,
  core: true,
  ...parameters({ rate: rate(20, 600), among: addresses(), keep: rate(1, 999) }),
  judge(packet, params, random) {
    if (packet.carrier !== 'datagram') return undefined;
    if (!touches(packet, params.among) || !happens(params.rate, random)) return undefined;
    return { kind: 'truncate', keepNumerator: params.keep.numerator, keepDenominator: params.keep.denominator };
  },
});
