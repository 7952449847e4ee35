/** Only heartbeats are lost, so the cluster suspects a server that still works, and fails it over. */
import { judgingPackets } from '../../src/core/fault.js';
import { happens, LONG_EPISODE, parameters, rate, servers } from '../parameters.js';

const TOPICS: ReadonlySet<string | undefined> = new Set(['heartbeat', 'heartbeat-ack']);

export const falseSuspicion = judgingPackets('send', {
  id: 'cluster/false-suspicion',
  summary: 'Heartbeats of some servers are lost, so that healthy servers seem dead',
  needs: ['network', 'membership'],
  effects: ['message-loss'],
  core: false,
  ...parameters({ nodes: servers(), rate: rate(300, 1000) }, LONG_EPISODE),
  judge(packet, params, random) {
    if (!TOPICS.has(packet.topic) || !params.nodes.includes(packet.from)) return undefined;
    return happens(params.rate, random) ? { kind: 'drop' } : undefined;
  },
});
