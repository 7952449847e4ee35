/** The server has committed, and the connection breaks before the client hears of it. A retry that is not idempotent repeats the change. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LONG_EPISODE, parameters, rate } from '../parameters.js';

export const commitResponseLost = judging('sql', {
  id: 'database/commit-response-lost',
  summary: 'PostgreSQL, MySQL or MongoDB commits, and the connection breaks before the response',
  needs: ['postgres'],
  effects: ['connection-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(50, 500) }, LONG_EPISODE),
  judge: (event, params, random) => (event.operation === 'commit' && hits(event, params, random) ? { kind: 'lose-response' } : undefined),
});
