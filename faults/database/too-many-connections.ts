/** Other clients have taken all connections of the server. New ones are refused, by PostgreSQL with SQLSTATE 53300, and those that are open keep working. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LONG_EPISODE, parameters, rate } from '../parameters.js';

export const tooManyConnections = judging('sql', {
  id: 'database/too-many-connections',
  summary: 'PostgreSQL, MySQL or MongoDB has no connections left',
  needs: ['postgres'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(300, 1000) }, LONG_EPISODE),
  judge: (event, params, random) => (event.operation === 'connect' && hits(event, params, random) ? { kind: 'refuse' } : undefined),
});
