/** One server runs only when no other server can: every event of another server that is ready at the same moment goes first. */
import { judging } from '../../src/core/fault.js';
import { happens, parameters, rate, servers, single } from '../parameters.js';

export const starve = judging('schedule', {
  id: 'schedule/starve',
  summary: 'One server runs only when no other server can',
  needs: ['schedule'],
  effects: ['delay'],
  disturbs: [],
  core: false,
  ...parameters({ nodes: servers(single), rate: rate(300, 1000) }),
  judge(event, params, random) {
    if (!event.nodes.some((node) => params.nodes.includes(node))) return undefined;
    const index = event.nodes.findIndex((node) => !params.nodes.includes(node));
    return index >= 0 && happens(params.rate, random) ? { kind: 'choose', index } : undefined;
  },
});
