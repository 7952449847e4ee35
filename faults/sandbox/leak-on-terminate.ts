/** The host reports the end of a sandbox that it keeps. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LASTING_EPISODE, parameters, rate } from '../parameters.js';

export const leakOnTerminate = judging('sandbox', {
  id: 'sandbox/leak-on-terminate',
  summary: 'Sandboxes go on after they were ended',
  needs: ['sandbox'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 700) }, LASTING_EPISODE),
  judge: (event, params, random) => (event.operation === 'destroy' && hits(event, params, random) ? { kind: 'phantom' } : undefined),
});
