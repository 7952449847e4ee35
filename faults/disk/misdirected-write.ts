/** A write lands on another page of the file. It destroys what was there, and its own page keeps the old data. */
import { judging } from '../../src/core/fault.js';
import { amount, hits, serversWithLyingDisks, LONG_EPISODE, parameters, rate } from '../parameters.js';

export const misdirectedWrite = judging('disk', {
  id: 'disk/misdirected-write',
  summary: 'Writes land at another place in the file',
  needs: ['disk'],
  effects: ['disk-damage'],
  core: true,
  allowed: (budget) => budget.lyingDisksMax > 0,
  ...parameters({ nodes: serversWithLyingDisks(), rate: rate(100, 1000), pages: amount(1, 64) }, LONG_EPISODE),
  judge: (event, params, random) =>
    event.operation === 'write' && params.pages > 0 && hits(event, params, random) ? { kind: 'misdirect', pages: params.pages } : undefined,
});
