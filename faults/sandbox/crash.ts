/** The sandbox dies with everything in it, as by an OOM kill of its machine. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LASTING_EPISODE, parameters, rate } from '../parameters.js';

export const crash = judging('sandbox', {
  id: 'sandbox/crash',
  summary: 'Sandboxes end while they run a command',
  needs: ['sandbox'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(50, 500) }, LASTING_EPISODE),
  judge: (event, params, random) => (event.operation === 'run' && hits(event, params, random) ? { kind: 'end' } : undefined),
});
