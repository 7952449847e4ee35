/** Commits fail as if another transaction had written what this one read. Programs must run the transaction again. */
import { databaseErrorCode } from '../../src/core/ports.js';
import { judging } from '../../src/core/fault.js';
import { hits, parameters, rate, servers } from '../parameters.js';

export const conflict = judging('database', {
  id: 'database/conflict',
  summary: 'Commits fail with a conflict (1020)',
  needs: ['database'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: servers(), rate: rate(50, 900) }),
  judge: (event, params, random) =>
    event.operation === 'commit' && !event.readOnly && hits(event, params, random)
      ? { kind: 'fail', code: databaseErrorCode.notCommitted, applied: false }
      : undefined,
});
