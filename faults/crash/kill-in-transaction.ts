/** A process dies between sending a commit and receiving the answer. Whether the database applies the commit is random. */
import { judging } from '../../src/core/fault.js';
import { CRASH } from '../../src/core/fault-effects.js';
import { downMax, happens, parameters, rate, servers } from '../parameters.js';

export const killInTransaction = judging('database', {
  id: 'crash/kill-in-transaction',
  summary: 'Servers crash between a FoundationDB commit and its response',
  needs: ['process', 'database'],
  effects: CRASH,
  disturbs: ['processes'],
  core: false,
  allowed: (budget) => budget.downMax > 0,
  ...parameters({ nodes: servers(downMax), rate: rate(100, 1000) }),
  judge(event, params, random) {
    if (event.operation !== 'commit' || event.readOnly || !params.nodes.includes(event.node)) return undefined;
    return happens(params.rate, random) ? { kind: 'crash', applied: random.chance(1, 2) } : undefined;
  },
});
