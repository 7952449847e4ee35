/** One server runs everything that it can before another server gets a turn. */
import { judging } from '../../src/core/fault.js';
import { happens, parameters, rate, servers, single } from '../parameters.js';

export const burst = judging('schedule', {
  id: 'schedule/burst',
  summary: 'One server runs everything that it can before the others',
  needs: ['schedule'],
  effects: ['delay'],
  disturbs: [],
  core: false,
  ...parameters({ nodes: servers(single), rate: rate(300, 1000) }),
  judge(event, params, random) {
    const index = event.nodes.findIndex((node) => params.nodes.includes(node));
    return index >= 0 && happens(params.rate, random) ? { kind: 'choose', index } : undefined;
  },
});
