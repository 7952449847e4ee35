/** Bits flip in transit. The checksum of the frame must detect it, so that a damaged message counts as lost. */
import { judgingPackets } from '../../src/core/fault.js';
import { addresses, amount, happens, parameters, rate, touches } from '../parameters.js';

export const corrupt = judgingPackets('send', {
  id: 'network/corrupt',
  summary: 'Bits of messages flip (not on TCP)',
  needs: ['network'],
  effects: ['bad-data'],
  onlyDatagrams: true,
  core: true,
  ...parameters({ rate: rate(20, 600), among: addresses(), bitFlips: amount(1, 64) }),
  judge(packet, params, random) {
    if (packet.carrier !== 'datagram' || params.bitFlips === 0) return undefined;
    if (!touches(packet, params.among) || !happens(params.rate, random)) return undefined;
    return { kind: 'corrupt', bitFlips: params.bitFlips };
  },
});
