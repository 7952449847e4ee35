/**
 * The storage servers of the database lag behind its log. A read waits until they have caught up. It fails with error 1009 if that takes
 * more than a second, as in FoundationDB.
 */
import { databaseErrorCode } from '../../src/core/ports.js';
import { judging } from '../../src/core/fault.js';
import { amount, parameters, servers } from '../parameters.js';

/** How long a storage server waits for a version before it fails the read. */
const WAIT_MICROS_MAX = 1_000_000;

export const replicationLag = judging('database', {
  id: 'cluster/replication-lag',
  summary: 'Storage servers of the database lag behind, so that reads wait or fail (1009)',
  needs: ['database', 'cluster'],
  effects: ['delay', 'service-error'],
  core: false,
  ...parameters({ nodes: servers(), micros: amount(1_000, 4_000_000) }),
  effectsWith: ({ micros }) => (micros > WAIT_MICROS_MAX ? ['delay', 'service-error'] : ['delay']),
  judge(event, params, random, elapsedMicros) {
    if (event.operation !== 'read' || params.micros === 0 || !params.nodes.includes(event.node)) return undefined;
    // The lag grows during the first half of the episode and shrinks during the second.
    const half = Math.max(1, Math.floor(params.durationMicros / 2));
    const lag = Math.floor((params.micros * Math.max(0, half - Math.abs(elapsedMicros - half))) / half);
    if (lag === 0) return undefined;
    const wait = random.between(1, lag);
    if (wait <= WAIT_MICROS_MAX) return { kind: 'delay', micros: wait };
    return { kind: 'fail', code: databaseErrorCode.futureVersion, applied: false };
  },
});
