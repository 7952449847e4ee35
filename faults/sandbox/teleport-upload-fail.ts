/** The connection to the host breaks while the files are read. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LASTING_EPISODE, parameters, rate } from '../parameters.js';

export const teleportUploadFail = judging('sandbox', {
  id: 'sandbox/teleport-upload-fail',
  summary: 'Packed files do not leave their sandbox',
  needs: ['sandbox'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 700) }, LASTING_EPISODE),
  judge: (event, params, random) => (event.operation === 'send' && hits(event, params, random) ? { kind: 'fail' } : undefined),
});
