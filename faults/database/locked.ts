/** An operator has locked the database, to restore a backup or to switch clusters. */
import { databaseErrorCode } from '../../src/core/ports.js';
import { judging } from '../../src/core/fault.js';
import { hits, parameters, rate, servers } from '../parameters.js';

export const locked = judging('database', {
  id: 'database/locked',
  summary: 'Transactions fail because the database is locked (1038)',
  needs: ['database'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: servers(), rate: rate(50, 900) }),
  judge: (event, params, random) =>
    (event.operation === 'read-version' || event.operation === 'commit') && hits(event, params, random)
      ? { kind: 'fail', code: databaseErrorCode.databaseLocked, applied: false }
      : undefined,
});
