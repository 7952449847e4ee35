/** A restarted Redis accepts connections while it loads its data, which takes long if there is much. It rejects all commands on keys meanwhile. */
import { judging } from '../../src/core/fault.js';
import { amount, callers, concerns, LASTING_EPISODE, parameters } from '../parameters.js';

export const redisLoading = judging('redis', {
  id: 'database/redis-loading',
  summary: 'Redis with appendOnly is slow to load its data after a restart, and replies LOADING',
  needs: ['redis', 'disk'],
  effects: ['service-error'],
  disturbs: ['database'],
  core: false,
  ...parameters({ nodes: callers(), micros: amount(100_000, 10_000_000) }, LASTING_EPISODE),
  judge: (event, params) =>
    event.operation === 'load' && params.micros > 0 && concerns(event, params.nodes) ? { kind: 'delay', micros: params.micros } : undefined,
});
