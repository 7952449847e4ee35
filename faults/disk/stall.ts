/** Disk operations neither complete nor fail until the episode ends, as with a hung controller or network file system. */
import { judging } from '../../src/core/fault.js';
import { LONG_EPISODE, parameters, servers } from '../parameters.js';

export const stall = judging('disk', {
  id: 'disk/stall',
  summary: 'Disk operations hang until the episode ends',
  needs: ['disk'],
  effects: ['delay'],
  core: true,
  ...parameters({ nodes: servers() }, LONG_EPISODE),
  judge: (event, params) => (params.nodes.includes(event.node) ? { kind: 'hold' } : undefined),
});
