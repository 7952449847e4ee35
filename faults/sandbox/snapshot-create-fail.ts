/** A command has run, but its files cannot be kept. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LASTING_EPISODE, parameters, rate } from '../parameters.js';

export const snapshotCreateFail = judging('sandbox', {
  id: 'sandbox/snapshot-create-fail',
  summary: 'The files of sandboxes cannot be packed',
  needs: ['sandbox'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 700) }, LASTING_EPISODE),
  judge: (event, params, random) => (event.operation === 'pack' && hits(event, params, random) ? { kind: 'fail' } : undefined),
});
