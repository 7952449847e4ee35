/** Opening a file fails with EIO, as with an unreadable inode. */
import { judging } from '../../src/core/fault.js';
import { hits, LONG_EPISODE, parameters, rate, servers } from '../parameters.js';

export const openFail = judging('disk', {
  id: 'disk/open-fail',
  summary: 'Opening files fails (EIO)',
  needs: ['disk'],
  effects: ['io-error'],
  core: true,
  ...parameters({ nodes: servers(), rate: rate(100, 1000) }, LONG_EPISODE),
  judge: (event, params, random) => (event.operation === 'open' && hits(event, params, random) ? { kind: 'fail', code: 'EIO' } : undefined),
});
