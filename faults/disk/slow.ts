/** Disk operations take longer, some of them much longer, as on a disk that retries internally. */
import { judging } from '../../src/core/fault.js';
import { amount, hits, LONG_EPISODE, parameters, rate, servers } from '../parameters.js';

export const slow = judging('disk', {
  id: 'disk/slow',
  summary: 'Disk operations are slow',
  needs: ['disk'],
  effects: ['delay'],
  core: true,
  ...parameters({ nodes: servers(), rate: rate(100, 1000), micros: amount(500, 2_000_000) }, LONG_EPISODE),
  judge(event, params, random) {
    if (params.micros === 0 || !hits(event, params, random)) return undefined;
    return { kind: 'delay', micros: random.between(1, params.micros) };
  },
});
