/**
 * The server terminates a session before a statement, as a failover or `pg_terminate_backend` does. A client of PostgreSQL gets SQLSTATE 57P01,
 * and one of MySQL or MongoDB loses its connection.
 */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LONG_EPISODE, parameters, rate } from '../parameters.js';

export const backendTerminated = judging('sql', {
  id: 'database/backend-terminated',
  summary: 'PostgreSQL, MySQL or MongoDB terminates sessions',
  needs: ['postgres'],
  effects: ['connection-error', 'service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(10, 300) }, LONG_EPISODE),
  judge: (event, params, random) => (event.operation === 'statement' && hits(event, params, random) ? { kind: 'terminate' } : undefined),
});
