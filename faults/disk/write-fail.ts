/** Writes fail with EIO and change nothing. */
import { judging } from '../../src/core/fault.js';
import { hits, LONG_EPISODE, parameters, rate, servers } from '../parameters.js';

export const writeFail = judging('disk', {
  id: 'disk/write-fail',
  summary: 'Writes fail (EIO)',
  needs: ['disk'],
  effects: ['io-error'],
  core: true,
  ...parameters({ nodes: servers(), rate: rate(100, 1000) }, LONG_EPISODE),
  judge: (event, params, random) =>
    event.operation === 'write' && hits(event, params, random) ? { kind: 'fail', code: 'EIO' } : undefined,
});
