/** A read returns what a page held before its latest durable change. */
import { judging } from '../../src/core/fault.js';
import { hits, LASTING_EPISODE, serversWithLyingDisks, parameters, rate } from '../parameters.js';
import { restartsForReads } from '../companion-restarts.js';

export const staleRead = judging('disk', {
  id: 'disk/stale-read',
  summary: 'Reads return old data from before the latest change',
  needs: ['disk'],
  effects: ['disk-damage'],
  core: true,
  allowed: (budget) => budget.lyingDisksMax > 0,
  ...parameters({ nodes: serversWithLyingDisks(), rate: rate(300, 1000) }, LASTING_EPISODE),
  companions: restartsForReads,
  judge: (event, params, random) => (event.operation === 'read' && hits(event, params, random) ? { kind: 'stale' } : undefined),
});
