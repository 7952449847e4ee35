/**
 * Reads take long, as during recovery, during compaction or on a hot shard. The longest delays exceed the five seconds that a transaction
 * may live.
 */
import { judging } from '../../src/core/fault.js';
import { amount, hits, parameters, rate, servers } from '../parameters.js';

export const slowRead = judging('database', {
  id: 'database/slow-read',
  summary: 'Reads from FoundationDB are slow',
  needs: ['database'],
  effects: ['delay'],
  core: false,
  ...parameters({ nodes: servers(), rate: rate(50, 1000), micros: amount(1_000, 6_000_000) }),
  judge(event, params, random) {
    if (event.operation !== 'read' || params.micros === 0 || !hits(event, params, random)) return undefined;
    return { kind: 'delay', micros: random.between(1, params.micros) };
  },
});
