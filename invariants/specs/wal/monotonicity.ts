/** The ids of log entries grow, also across crashes. No id is used twice. */
import type { TraceEvent } from '../../../src/core/trace.js';
import { walChecker, WAL_TYPES, type WalLog } from '../../shared/wal-log.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type Count, type Invariant } from '../../../src/core/invariant.js';

export const monotonicity: Invariant<EventBody> = {
  id: 'monotonicity',
  statement: 'Every log entry has a higher id than all earlier ones, even after a crash, so that no status is applied to a wrong entry.',
  kind: 'always',
  spec: 'KelpieWAL!Monotonicity',
  eventTypes: WAL_TYPES,
  start: () => walChecker(judge),
};

function judge(event: TraceEvent, { newest, event: latest }: WalLog, count: Count): ViolationDetails | undefined {
  const body = bodyOf(event);
  if ((body.type === 'wal.recover' || body.type === 'wal.append') && newest > 0) count.comparisons++;
  if (body.type === 'wal.recover' && body.nextId <= newest) {
    return violationAt(
      event,
      `the next id in the log of ${event.node} is above ${newest}, the highest one so far`,
      `it is ${body.nextId}`,
      undefined,
      [latest],
    );
  }
  if (body.type === 'wal.append' && body.id <= newest) {
    return violationAt(event, `the next entry in the log of ${event.node} has an id above ${newest}`, `it has id ${body.id}`, undefined, [
      latest,
    ]);
  }
  return undefined;
}
