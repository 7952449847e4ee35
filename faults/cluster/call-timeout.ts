/** Only replies are lost: the call has taken effect, and its caller waits in vain. */
import { judgingPackets } from '../../src/core/fault.js';
import { happens, parameters, rate, servers } from '../parameters.js';

const TOPICS: ReadonlySet<string | undefined> = new Set(['reply']);

export const callTimeout = judgingPackets('send', {
  id: 'cluster/call-timeout',
  summary: 'Replies of some servers are lost, but not their requests',
  needs: ['network', 'cluster'],
  effects: ['message-loss'],
  core: false,
  ...parameters({ nodes: servers(), rate: rate(300, 1000) }),
  judge(packet, params, random) {
    if (!TOPICS.has(packet.topic) || !params.nodes.includes(packet.from)) return undefined;
    return happens(params.rate, random) ? { kind: 'drop' } : undefined;
  },
});
