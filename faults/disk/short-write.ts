/** A write stores fewer bytes than requested, as POSIX allows. The program must write the rest. */
import { judging } from '../../src/core/fault.js';
import { hits, LONG_EPISODE, parameters, rate, servers } from '../parameters.js';

export const shortWrite = judging('disk', {
  id: 'disk/short-write',
  summary: 'Writes store fewer bytes than requested',
  needs: ['disk'],
  effects: ['short-io'],
  core: true,
  ...parameters({ nodes: servers(), rate: rate(100, 1000), part: rate(1, 999) }, LONG_EPISODE),
  judge: (event, params, random) =>
    event.operation === 'write' && event.length > 1 && hits(event, params, random)
      ? { kind: 'short', numerator: params.part.numerator, denominator: params.part.denominator }
      : undefined,
});
