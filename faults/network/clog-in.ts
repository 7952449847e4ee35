/** Messages to the chosen servers wait and arrive together when the episode ends. Messages from these servers get through. */
import { judgingPackets } from '../../src/core/fault.js';
import { nodesOrRole, resolveTarget, parameters, servers } from '../parameters.js';

export const clogIn = judgingPackets('arrive', {
  id: 'network/clog-in',
  summary: 'Messages to some servers wait until the episode ends',
  needs: ['network'],
  effects: ['delay'],
  core: true,
  ...parameters({ nodes: servers(), aim: nodesOrRole }),
  target: resolveTarget,
  judge: (packet, params) => (params.nodes.includes(packet.to) ? { kind: 'hold' } : undefined),
});
