/** The database is upgraded while clients are connected. Commits in flight may or may not take effect. */
import { databaseErrorCode } from '../../src/core/ports.js';
import { judging } from '../../src/core/fault.js';
import { hits, parameters, rate, servers } from '../parameters.js';

export const clusterVersionChanged = judging('database', {
  id: 'database/cluster-version-changed',
  summary: 'The database is upgraded during transactions (1039)',
  needs: ['database'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: servers(), rate: rate(50, 900) }),
  judge: (event, params, random) =>
    (event.operation === 'read' || event.operation === 'commit') && hits(event, params, random)
      ? { kind: 'fail', code: databaseErrorCode.clusterVersionChanged, applied: event.operation === 'commit' && random.chance(1, 2) }
      : undefined,
});
