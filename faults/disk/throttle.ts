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
  judge(event, params, _random, elapsedMicros) {
    if (event.length === 0 || !params.nodes.includes(event.node)) return undefined;
    const neededMicros = Math.ceil((event.length * MILLION) / params.bytesPerSecond);
    // The rest of the data has the usual speed.
    const micros = Math.min(neededMicros, params.durationMicros - elapsedMicros);
    return micros > 0 ? { kind: 'delay', micros } : undefined;
  },
});
