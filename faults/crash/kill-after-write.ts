/** A process dies right after a write, sync or rename took effect, before it can report it. */
import { judging } from '../../src/core/fault.js';
import { CRASH } from '../../src/core/fault-effects.js';
import { downMax, hits, LONG_EPISODE, parameters, rate, servers } from '../parameters.js';

export const killAfterWrite = judging('disk', {
  id: 'crash/kill-after-write',
  summary: 'Servers crash right after a disk write took effect',
  needs: ['process', 'disk'],
  effects: CRASH,
  disturbs: ['processes'],
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(downMax), rate: rate(100, 1000) }, LONG_EPISODE),
  judge(event, params, random) {
    if (event.operation !== 'write' && event.operation !== 'sync' && event.operation !== 'rename') return undefined;
    return hits(event, params, random) ? { kind: 'crash', when: 'after' } : undefined;
  },
});
