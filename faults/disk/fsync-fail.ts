/**
 * An fsync fails, and the kernel then treats the dirty pages as clean: the next fsync succeeds without writing them (PostgreSQL's
 * "fsyncgate", 2018). Each page and the new length may then be missing from the disk, as on ext4 and XFS.
 */
import { judging } from '../../src/core/fault.js';
import { hits, LONG_EPISODE, parameters, rate, servers } from '../parameters.js';

export const fsyncFail = judging('disk', {
  id: 'disk/fsync-fail',
  summary: 'fsync fails, and the next one succeeds without the lost data',
  needs: ['disk'],
  effects: ['io-error', 'unsynced-loss'],
  core: true,
  ...parameters({ nodes: servers(), rate: rate(100, 1000) }, LONG_EPISODE),
  judge: (event, params, random) => (event.operation === 'sync' && hits(event, params, random) ? { kind: 'fail-and-forget' } : undefined),
});
