/** Other clients have filled Redis up to `maxmemory`. It rejects what needs memory, and still reads and deletes. */
import { judging } from '../../src/core/fault.js';
import { callers, concerns, parameters } from '../parameters.js';

export const redisOutOfMemory = judging('redis', {
  id: 'database/redis-out-of-memory',
  summary: 'Redis is full, and replies OOM to writes that need memory',
  needs: ['redis'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers() }),
  judge: (event, params) => (event.operation === 'allocate' && concerns(event, params.nodes) ? { kind: 'refuse' } : undefined),
});
