/** Reads fail with EIO. A program that treats unreadable data as absent loses it. */
import { judging } from '../../src/core/fault.js';
import { hits, LASTING_EPISODE, parameters, rate, servers } from '../parameters.js';
import { restartsForReads } from '../companion-restarts.js';

export const readFail = judging('disk', {
  id: 'disk/read-fail',
  summary: 'Reads fail (EIO)',
  needs: ['disk'],
  effects: ['io-error'],
  core: true,
  ...parameters({ nodes: servers(), rate: rate(300, 1000) }, LASTING_EPISODE),
  companions: restartsForReads,
  judge: (event, params, random) => (event.operation === 'read' && hits(event, params, random) ? { kind: 'fail', code: 'EIO' } : undefined),
});
