/** A storage server has not reached the read version of the transaction and gives up waiting for it. */
import { databaseErrorCode } from '../../src/core/ports.js';
import { judging } from '../../src/core/fault.js';
import { hits, parameters, rate, servers } from '../parameters.js';

export const futureVersion = judging('database', {
  id: 'database/future-version',
  summary: 'Reads fail because a storage server has not reached their version (1009)',
  needs: ['database'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: servers(), rate: rate(50, 900) }),
  judge: (event, params, random) =>
    event.operation === 'read' && hits(event, params, random)
      ? { kind: 'fail', code: databaseErrorCode.futureVersion, applied: false }
      : undefined,
});
