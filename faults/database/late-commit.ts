/**
 * The next commit of a host takes effect when the episode ends, unless it conflicts or is too old by then. Seeds do not draw it:
 * `network/stragglers` places it at a step, to fire once.
 */
import { judging } from '../../src/core/fault.js';
import { parameters, servers, single } from '../parameters.js';

export const lateCommit = judging('database', {
  id: 'database/late-commit',
  summary: 'A commit to FoundationDB is held back until the episode ends (scripted cases only)',
  needs: ['database'],
  effects: ['delay'],
  core: false,
  scripted: true,
  ...parameters({ nodes: servers(single) }),
  judge: ({ node, commit }, { nodes }) => (commit !== undefined && nodes.includes(node) ? { kind: 'hold' } : undefined),
});
