/** Steps of a server are postponed briefly again and again, so that other servers run in between at every await. */
import { judging } from '../../src/core/fault.js';
import { amount, hits, parameters, rate, servers } from '../parameters.js';

export const yieldStorm = judging('step', {
  id: 'schedule/yield-storm',
  summary: 'Steps of some servers are postponed, so that others run in between',
  needs: ['schedule'],
  effects: ['delay'],
  disturbs: ['processes', 'timers'],
  lateTimersMicros: 1_000_000,
  core: false,
  ...parameters({ nodes: servers(), rate: rate(50, 700), micros: amount(1, 20_000) }),
  judge(event, params, random) {
    if (params.micros === 0 || !hits(event, params, random)) return undefined;
    return { kind: 'delay', micros: random.between(1, params.micros) };
  },
});
