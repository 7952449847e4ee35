/** A program has written far more than its actor may keep. */
import { judging } from '../../src/core/fault.js';
import { amount, callers, hits, LASTING_EPISODE, parameters, rate } from '../parameters.js';

export const snapshotTooLarge = judging('sandbox', {
  id: 'sandbox/snapshot-too-large',
  summary: 'Sandboxes have more files than can be kept',
  needs: ['sandbox'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 700), bytes: amount(4_000_000, 1_000_000_000) }, LASTING_EPISODE),
  judge(event, params, random) {
    if (event.operation !== 'pack' || params.bytes === 0 || !hits(event, params, random)) return undefined;
    return { kind: 'grow', bytes: params.bytes };
  },
});
