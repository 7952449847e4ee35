/** The chosen servers lose contact with peers, clients and the database, and keep running on what they know. */
import { judging } from '../../src/core/fault.js';
import { nodesOrRole, resolveTarget, downMax, parameters, servers, touches } from '../parameters.js';

export const isolate = judging('packet', {
  id: 'network/isolate',
  summary: 'Some servers lose contact with everything else',
  needs: ['network'],
  effects: ['partition'],
  core: true,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(downMax), aim: nodesOrRole }),
  target: resolveTarget,
  judge: (packet, params) => (packet.from !== packet.to && touches(packet, params.nodes) ? { kind: 'drop' } : undefined),
});
