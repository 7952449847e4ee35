/** The client library gives up a transaction when its own time-out has passed. A commit that was already sent may still take effect. */
import { databaseErrorCode } from '../../src/core/ports.js';
import { judging } from '../../src/core/fault.js';
import { hits, parameters, rate, servers } from '../parameters.js';

export const clientClockTimeout = judging('database', {
  id: 'database/client-clock-timeout',
  summary: 'Transactions time out in the client (1031)',
  needs: ['database'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: servers(), rate: rate(50, 900) }),
  judge: (event, params, random) =>
    (event.operation === 'read' || event.operation === 'commit') && hits(event, params, random)
      ? { kind: 'fail', code: databaseErrorCode.transactionTimedOut, applied: event.operation === 'commit' && random.chance(1, 2) }
      : undefined,
});
