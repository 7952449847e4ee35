/** The read version is older than the five seconds of history that the database keeps. The transaction must start over. */
import { databaseErrorCode } from '../../src/core/ports.js';
import { judging } from '../../src/core/fault.js';
import { hits, parameters, rate, servers } from '../parameters.js';

export const transactionTooOld = judging('database', {
  id: 'database/transaction-too-old',
  summary: 'Transactions fail because their read version is too old (1007)',
  needs: ['database'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: servers(), rate: rate(50, 900) }),
  judge: (event, params, random) =>
    (event.operation === 'read' || event.operation === 'commit') && hits(event, params, random)
      ? { kind: 'fail', code: databaseErrorCode.transactionTooOld, applied: false }
      : undefined,
});
