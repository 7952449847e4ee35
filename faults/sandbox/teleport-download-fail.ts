/** The connection to the host breaks while the files are written. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LASTING_EPISODE, parameters, rate } from '../parameters.js';

export const teleportDownloadFail = judging('sandbox', {
  id: 'sandbox/teleport-download-fail',
  summary: 'Kept files do not reach a new sandbox',
  needs: ['sandbox'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 700) }, LASTING_EPISODE),
  judge: (event, params, random) => (event.operation === 'receive' && hits(event, params, random) ? { kind: 'fail' } : undefined),
});
