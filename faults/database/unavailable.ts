/** The database has lost its quorum and answers nothing. When the episode ends, it answers everything that waited. */
import { judging } from '../../src/core/fault.js';
import { parameters, servers } from '../parameters.js';

export const unavailable = judging('database', {
  id: 'database/unavailable',
  summary: 'FoundationDB does not respond until the episode ends',
  needs: ['database'],
  effects: ['delay'],
  core: false,
  ...parameters({ nodes: servers() }),
  judge: (event, params) => (params.nodes.includes(event.node) ? { kind: 'hold' } : undefined),
});
