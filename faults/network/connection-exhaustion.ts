/** A server keeps its open connections and gets no new ones, so it reaches only the peers that connected first. */
import { striking } from '../../src/core/fault.js';
import { parameters, setting, servers } from '../parameters.js';

export const connectionExhaustion = striking({
  id: 'network/connection-exhaustion',
  summary: 'Servers can send to only a few peers at a time (not on TCP)',
  needs: ['network'],
  effects: ['message-loss'],
  onlyDatagrams: true,
  core: true,
  ...parameters({ nodes: servers(), connectionsMax: setting(1, 3) }),
  strike(world, params) {
    const limited = params.nodes.filter((node) => world.network.limitConnections(node, params.connectionsMax));
    return () => {
      for (const node of limited) world.network.limitConnections(node, undefined);
    };
  },
});
