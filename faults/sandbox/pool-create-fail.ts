/** The machine has no room for a pool: every further sandbox is refused. */
import { judging } from '../../src/core/fault.js';
import { callers, LASTING_EPISODE, parameters } from '../parameters.js';

export const poolCreateFail = judging('sandbox', {
  id: 'sandbox/pool-create-fail',
  summary: 'A node cannot start a second sandbox beside the first',
  needs: ['sandbox'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers() }, LASTING_EPISODE),
  judge: ({ operation, sandboxes, node }, { nodes }) =>
    operation === 'create' && sandboxes > 0 && nodes.includes(node) ? { kind: 'fail' } : undefined,
});
