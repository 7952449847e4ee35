/** PostgreSQL terminates a session before a statement, as a failover or `pg_terminate_backend` does. The client gets SQLSTATE 57P01. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LONG_EPISODE, parameters, rate } from '../parameters.js';

export const backendTerminated = judging('sql', {
  id: 'database/backend-terminated',
  summary: 'PostgreSQL terminates sessions, and rolls back their transactions',
  needs: ['postgres'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(10, 300) }, LONG_EPISODE),
  judge: (event, params, random) => (event.operation === 'statement' && hits(event, params, random) ? { kind: 'terminate' } : undefined),
});
