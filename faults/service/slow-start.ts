/** The service has just started: its answers are slow at first and reach normal speed when the episode ends. */
import { judging } from '../../src/core/fault.js';
import { amount, callers, concerns, LONG_EPISODE, parameters } from '../parameters.js';

export const slowStart = judging('service', {
  id: 'service/slow-start',
  summary: 'External services respond slowly at first and then speed up',
  needs: ['service'],
  effects: ['delay'],
  core: false,
  ...parameters({ nodes: callers(), micros: amount(10_000, 30_000_000) }, LONG_EPISODE),
  judge(event, params, _random, elapsedMicros) {
    if (!concerns(event, params.nodes)) return undefined;
    const cold = params.durationMicros - elapsedMicros;
    const micros = Math.floor((params.micros * cold) / params.durationMicros);
    return micros > 0 ? { kind: 'delay', micros } : undefined;
  },
});
