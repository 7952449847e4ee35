/** Datagrams arrive more than once, the copies some time later. The program must detect duplicates. */
import { judgingPackets } from '../../src/core/fault.js';
import { addresses, amount, happens, parameters, rate, touches } from '../parameters.js';

export const duplicate = judgingPackets('send', {
  id: 'network/duplicate',
  summary: 'Messages arrive more than once (not on TCP)',
  needs: ['network'],
  effects: ['duplicate'],
  onlyDatagrams: true,
  core: true,
  ...parameters({ rate: rate(50, 1000), among: addresses(), copies: amount(1, 4), spreadMicros: amount(100, 5_000_000) }),
  judge(packet, params, random) {
    if (packet.carrier !== 'datagram' || params.copies === 0) return undefined;
    if (!touches(packet, params.among) || !happens(params.rate, random)) return undefined;
    return { kind: 'duplicate', copies: params.copies, spreadMicros: params.spreadMicros };
  },
});
