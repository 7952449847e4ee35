/** A process has no file descriptors left. It cannot open files (EMFILE), and sends datagrams to one peer at a time. */
import { judging } from '../../src/core/fault.js';
import { parameters, servers } from '../parameters.js';

export const fdExhaustion = judging('disk', {
  id: 'resource/fd-exhaustion',
  summary: 'Servers can open no files (EMFILE); TCP connections still work',
  needs: ['disk', 'network', 'resource'],
  effects: ['message-loss', 'io-error'],
  core: false,
  ...parameters({ nodes: servers() }),
  judge: (event, params) =>
    event.operation === 'open' && params.nodes.includes(event.node) ? { kind: 'fail', code: 'EMFILE' } : undefined,
  strike(world, params) {
    const limited = params.nodes.filter((node) => world.network.limitConnections(node, 1));
    return () => {
      for (const node of limited) world.network.limitConnections(node, undefined);
    };
  },
});
