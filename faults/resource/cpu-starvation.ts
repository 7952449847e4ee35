/** Another program takes the processor, so that every step of a server waits for its turn. */
import { judging } from '../../src/core/fault.js';
import { amount, parameters, servers } from '../parameters.js';

export const cpuStarvation = judging('step', {
  id: 'resource/cpu-starvation',
  summary: 'Every step of some servers waits for the processor',
  needs: ['process', 'resource'],
  effects: ['delay'],
  disturbs: ['processes', 'timers'],
  lateTimersMicros: 1_000_000,
  core: false,
  ...parameters({ nodes: servers(), micros: amount(100, 200_000) }),
  judge(event, params, random) {
    if (params.micros === 0 || !params.nodes.includes(event.node)) return undefined;
    return { kind: 'delay', micros: random.between(1, params.micros) };
  },
});
