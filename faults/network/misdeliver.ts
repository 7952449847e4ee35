/**
 * Messages reach another server than the one they are addressed to, as after an IP address has moved to a new machine. The receiver must
 * reject them.
 */
import { judgingPackets } from '../../src/core/fault.js';
import { happens, parameters, rate, servers } from '../parameters.js';

export const misdeliver = judgingPackets('send', {
  id: 'network/misdeliver',
  summary: 'Messages reach the wrong server (not on TCP)',
  needs: ['network'],
  effects: ['bad-data'],
  onlyDatagrams: true,
  core: true,
  allowed: (budget) => budget.nodes.length > 1,
  ...parameters({ rate: rate(50, 600), nodes: servers((budget) => budget.nodes.length, 2) }),
  judge(packet, params, random) {
    if (packet.carrier !== 'datagram' || !params.nodes.includes(packet.to)) return undefined;
    const others = params.nodes.filter((node) => node !== packet.to);
    if (others.length === 0 || !happens(params.rate, random)) return undefined;
    return { kind: 'misdeliver', to: random.pick(others) };
  },
});
