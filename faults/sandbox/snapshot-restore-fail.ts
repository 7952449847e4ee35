/** The sandbox runs, but does not get the files that it should have. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LASTING_EPISODE, parameters, rate } from '../parameters.js';

export const snapshotRestoreFail = judging('sandbox', {
  id: 'sandbox/snapshot-restore-fail',
  summary: 'Kept files cannot be unpacked into a new sandbox',
  needs: ['sandbox'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 700) }, LASTING_EPISODE),
  judge: (event, params, random) => (event.operation === 'unpack' && hits(event, params, random) ? { kind: 'fail' } : undefined),
});
