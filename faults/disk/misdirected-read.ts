/** A read returns another page of the file. A checksum detects this only if it covers the position of the data. */
import { judging } from '../../src/core/fault.js';
import { amount, hits, LASTING_EPISODE, serversWithLyingDisks, parameters, rate } from '../parameters.js';
import { restartsForReads } from '../companion-restarts.js';

export const misdirectedRead = judging('disk', {
  id: 'disk/misdirected-read',
  summary: 'Reads return data from another place in the file',
  needs: ['disk'],
  effects: ['disk-damage'],
  core: true,
  allowed: (budget) => budget.lyingDisksMax > 0,
  ...parameters({ nodes: serversWithLyingDisks(), rate: rate(300, 1000), pages: amount(1, 64) }, LASTING_EPISODE),
  companions: restartsForReads,
  judge: (event, params, random) =>
    event.operation === 'read' && params.pages > 0 && hits(event, params, random) ? { kind: 'misdirect', pages: params.pages } : undefined,
});
