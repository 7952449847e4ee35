/** The next message of a host arrives when the episode ends. Seeds do not draw it: `network/stragglers` places it at a step, to fire once. */
import { judgingPackets } from '../../src/core/fault.js';
import { DATABASE_ADDRESS } from '../../src/core/seams.js';
import { parameters, servers, single } from '../parameters.js';

export const lateMessage = judgingPackets('send', {
  id: 'network/late-message',
  summary: 'A message of a host is held back until the episode ends (scripted cases only)',
  needs: ['network'],
  effects: ['delay'],
  core: false,
  scripted: true,
  ...parameters({ nodes: servers(single) }),
  // All requests to the database share one stream, so the others would wait too.
  judge: ({ from, to, bytes }, { nodes }) => (bytes > 0 && to !== DATABASE_ADDRESS && nodes.includes(from) ? { kind: 'hold' } : undefined),
});
