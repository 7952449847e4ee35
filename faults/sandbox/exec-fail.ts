/** The host refuses to start the program, as for a missing file. Nothing has run. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LASTING_EPISODE, parameters, rate } from '../parameters.js';

export const execFail = judging('sandbox', {
  id: 'sandbox/exec-fail',
  summary: 'Programs in sandboxes cannot be started',
  needs: ['sandbox'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(50, 500) }, LASTING_EPISODE),
  judge: (event, params, random) =>
    event.operation === 'start' && event.isWasm !== true && hits(event, params, random) ? { kind: 'fail' } : undefined,
});
