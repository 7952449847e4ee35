/** Only a digest that was taken inside shows the damage. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LASTING_EPISODE, parameters, rate } from '../parameters.js';

export const snapshotCorrupt = judging('sandbox', {
  id: 'sandbox/snapshot-corrupt',
  summary: 'The files of sandboxes are damaged on their way out',
  needs: ['sandbox'],
  effects: ['bad-data'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(500, 1000) }, LASTING_EPISODE),
  judge: (event, params, random) => (event.operation === 'send' && hits(event, params, random) ? { kind: 'garble' } : undefined),
});
