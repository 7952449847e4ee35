/** A storage server lags too far behind to answer. */
import { databaseErrorCode } from '../../src/core/ports.js';
import { judging } from '../../src/core/fault.js';
import { hits, parameters, rate, servers } from '../parameters.js';

export const processBehind = judging('database', {
  id: 'database/process-behind',
  summary: 'Reads fail because a storage server lags too far behind (1037)',
  needs: ['database'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: servers(), rate: rate(50, 900) }),
  judge: (event, params, random) =>
    event.operation === 'read' && hits(event, params, random)
      ? { kind: 'fail', code: databaseErrorCode.processBehind, applied: false }
      : undefined,
});
