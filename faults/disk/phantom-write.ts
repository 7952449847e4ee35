/** The disk acknowledges a write and drops it. */
import { judging } from '../../src/core/fault.js';
import { hits, serversWithLyingDisks, LONG_EPISODE, parameters, rate } from '../parameters.js';

export const phantomWrite = judging('disk', {
  id: 'disk/phantom-write',
  summary: 'Writes are acknowledged but not performed',
  needs: ['disk'],
  effects: ['disk-damage'],
  core: true,
  allowed: (budget) => budget.lyingDisksMax > 0,
  ...parameters({ nodes: serversWithLyingDisks(), rate: rate(100, 1000) }, LONG_EPISODE),
  judge: (event, params, random) => (event.operation === 'write' && hits(event, params, random) ? { kind: 'phantom' } : undefined),
});
