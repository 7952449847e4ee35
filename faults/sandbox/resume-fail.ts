/** The files that the sandbox had are lost with it. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LASTING_EPISODE, parameters, rate } from '../parameters.js';

export const resumeFail = judging('sandbox', {
  id: 'sandbox/resume-fail',
  summary: 'Paused sandboxes cannot continue',
  needs: ['sandbox'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 700) }, LASTING_EPISODE),
  judge: (event, params, random) => (event.operation === 'resume' && hits(event, params, random) ? { kind: 'fail' } : undefined),
});
