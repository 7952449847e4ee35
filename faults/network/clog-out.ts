/** Messages from the chosen servers wait and leave together when the episode ends. Messages to these servers get through. */
import { judgingPackets } from '../../src/core/fault.js';
import { nodesOrRole, resolveTarget, parameters, servers } from '../parameters.js';

export const clogOut = judgingPackets('send', {
  id: 'network/clog-out',
  summary: 'Messages from some servers wait until the episode ends',
  needs: ['network'],
  effects: ['delay'],
  core: true,
  ...parameters({ nodes: servers(), aim: nodesOrRole }),
  target: resolveTarget,
  judge: (packet, params) => (params.nodes.includes(packet.from) ? { kind: 'hold' } : undefined),
});
