/** The program has done its work and never ends, so nobody learns of it. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LASTING_EPISODE, parameters, rate } from '../parameters.js';

export const execTimeout = judging('sandbox', {
  id: 'sandbox/exec-timeout',
  summary: 'Programs in sandboxes do not end',
  needs: ['sandbox'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(50, 500) }, LASTING_EPISODE),
  judge: (event, params, random) =>
    event.operation === 'run' && event.isWasm !== true && hits(event, params, random) ? { kind: 'hang' } : undefined,
});
