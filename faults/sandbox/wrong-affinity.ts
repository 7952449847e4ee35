/** The host confuses two sandboxes of a node. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LASTING_EPISODE, parameters, rate } from '../parameters.js';

export const wrongAffinity = judging('sandbox', {
  id: 'sandbox/wrong-affinity',
  summary: 'Commands run in the sandbox of another actor',
  needs: ['sandbox'],
  effects: ['bad-data'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 700) }, LASTING_EPISODE),
  // With a single sandbox there is none to confuse it with.
  judge: (event, params, random) =>
    event.operation === 'start' && event.sandboxes > 1 && hits(event, params, random) ? { kind: 'misdirect' } : undefined,
});
