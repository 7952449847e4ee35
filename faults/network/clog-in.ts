/** Messages to the chosen servers wait and arrive together when the episode ends. Messages from these servers get through. */
import { judging } from '../../src/core/fault.js';
import { nodesOrRole, resolveTarget, parameters, servers } from '../parameters.js';

export const clogIn = judging('packet', {
  id: 'network/clog-in',
  summary: 'Messages to some servers wait until the episode ends',
  needs: ['network'],
  effects: ['delay'],
  core: true,
  ...parameters({ nodes: servers(), aim: nodesOrRole }),
  target: resolveTarget,
  judge: (packet, params) => (packet.phase === 'arrive' && params.nodes.includes(packet.to) ? { kind: 'hold' } : undefined),
});
