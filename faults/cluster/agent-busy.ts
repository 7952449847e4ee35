/** The model answers slowly, so that an agent works on one message for long. Other callers find it busy. */
import { judging } from '../../src/core/fault.js';
import { amount, hits, LONG_EPISODE, parameters, rate, servers } from '../parameters.js';

export const agentBusy = judging('service', {
  id: 'cluster/agent-busy',
  summary: 'Agents are busy with one message for long, because their model answers slowly',
  needs: ['service', 'cluster'],
  effects: ['delay'],
  core: false,
  ...parameters({ nodes: servers(), rate: rate(300, 1000), micros: amount(2_000_000, 60_000_000) }, LONG_EPISODE),
  judge(event, params, random) {
    if (event.service !== 'model' || params.micros === 0 || !hits(event, params, random)) return undefined;
    return { kind: 'delay', micros: random.between(1, params.micros) };
  },
});
