/** The disk reports data as durable and keeps it in a volatile cache. */
import { judging } from '../../src/core/fault.js';
import { hits, serversWithLyingDisks, LONG_EPISODE, parameters, rate } from '../parameters.js';

export const fsyncLie = judging('disk', {
  id: 'disk/fsync-lie',
  summary: 'fsync reports success without making data durable',
  needs: ['disk'],
  effects: ['disk-damage'],
  core: true,
  allowed: (budget) => budget.lyingDisksMax > 0,
  ...parameters({ nodes: serversWithLyingDisks(), rate: rate(300, 1000) }, LONG_EPISODE),
  judge: (event, params, random) => (event.operation === 'sync' && hits(event, params, random) ? { kind: 'phantom' } : undefined),
});
