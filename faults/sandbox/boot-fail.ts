/** The host has accepted a sandbox, and its start fails. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LASTING_EPISODE, parameters, rate } from '../parameters.js';

export const bootFail = judging('sandbox', {
  id: 'sandbox/boot-fail',
  summary: 'Sandboxes fail while they start',
  needs: ['sandbox'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 700) }, LASTING_EPISODE),
  judge: (event, params, random) => (event.operation === 'boot' && hits(event, params, random) ? { kind: 'fail' } : undefined),
});
