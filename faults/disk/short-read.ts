/** A read returns fewer bytes than requested, as POSIX allows. The program must read on from there. */
import { judging } from '../../src/core/fault.js';
import { hits, LASTING_EPISODE, parameters, rate, servers } from '../parameters.js';
import { restartsForReads } from '../companion-restarts.js';

export const shortRead = judging('disk', {
  id: 'disk/short-read',
  summary: 'Reads return fewer bytes than requested',
  needs: ['disk'],
  effects: ['short-io'],
  core: true,
  ...parameters({ nodes: servers(), rate: rate(300, 1000), part: rate(1, 999) }, LASTING_EPISODE),
  companions: restartsForReads,
  judge: (event, params, random) =>
    event.operation === 'read' && event.length > 1 && hits(event, params, random)
      ? { kind: 'short', numerator: params.part.numerator, denominator: params.part.denominator }
      : undefined,
});
