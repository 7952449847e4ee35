/** A process dies right before a write, sync or rename takes effect. */
import { judging } from '../../src/core/fault.js';
import { CRASH } from '../../src/core/fault-effects.js';
import { downMax, hits, LONG_EPISODE, parameters, rate, servers } from '../parameters.js';

export const killBeforeWrite = judging('disk', {
  id: 'crash/kill-before-write',
  summary: 'Servers crash right before a disk write takes effect',
  needs: ['process', 'disk'],
  effects: CRASH,
  disturbs: ['processes'],
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(downMax), rate: rate(100, 1000) }, LONG_EPISODE),
  judge(event, params, random) {
    if (event.operation !== 'write' && event.operation !== 'sync' && event.operation !== 'rename') return undefined;
    return hits(event, params, random) ? { kind: 'crash', when: 'before' } : undefined;
  },
});
