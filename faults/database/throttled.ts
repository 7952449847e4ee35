/** The rate limiter of the database gives this client no read versions for now. */
import { databaseErrorCode } from '../../src/core/ports.js';
import { judging } from '../../src/core/fault.js';
import { hits, parameters, rate, servers } from '../parameters.js';

export const throttled = judging('database', {
  id: 'database/throttled',
  summary: 'Transactions are throttled (1213)',
  needs: ['database'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: servers(), rate: rate(50, 900) }),
  judge: (event, params, random) =>
    event.operation === 'read-version' && hits(event, params, random)
      ? { kind: 'fail', code: databaseErrorCode.tagThrottled, applied: false }
      : undefined,
});
