/** A failover has made the server a replica, and its clients are still connected to it. It serves reads. */
import { judging } from '../../src/core/fault.js';
import { callers, concerns, parameters } from '../parameters.js';

export const redisReadOnly = judging('redis', {
  id: 'database/redis-read-only',
  summary: 'Redis has become a replica, and replies READONLY to writes',
  needs: ['redis'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers() }),
  judge: (event, params) => (event.operation === 'write' && concerns(event, params.nodes) ? { kind: 'refuse' } : undefined),
});
