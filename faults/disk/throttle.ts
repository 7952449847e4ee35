/**
 * The disk transfers few bytes a second, as a cloud volume without burst credit does. The longer the data, the longer the operation takes.
 */
import { judging } from '../../src/core/fault.js';
import { setting, LONG_EPISODE, parameters, servers } from '../parameters.js';

const MILLION = 1_000_000;

export const throttle = judging('disk', {
  id: 'disk/throttle',
  summary: 'Disks transfer few bytes a second',
  needs: ['disk'],
  effects: ['delay'],
  core: true,
  ...parameters({ nodes: servers(), bytesPerSecond: setting(1_000, 1_000_000) }, LONG_EPISODE),
  judge(event, params) {
    if (event.length === 0 || !params.nodes.includes(event.node)) return undefined;
    return { kind: 'delay', micros: Math.ceil((event.length * MILLION) / params.bytesPerSecond) };
  },
});
