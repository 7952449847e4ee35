/** A statement takes long while its transaction keeps its locks, as with a bad plan or a cold cache. Timeouts and cancel requests end it. */
import { judging } from '../../src/core/fault.js';
import { amount, callers, hits, LONG_EPISODE, parameters, rate } from '../parameters.js';

export const slowStatement = judging('sql', {
  id: 'database/slow-statement',
  summary: 'Statements of PostgreSQL, MySQL or MongoDB are slow',
  needs: ['postgres'],
  effects: ['delay'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(20, 500), micros: amount(1_000, 10_000_000) }, LONG_EPISODE),
  judge: (event, params, random) =>
    event.operation === 'statement' && params.micros > 0 && hits(event, params, random)
      ? { kind: 'delay', micros: random.between(1, params.micros) }
      : undefined,
});
