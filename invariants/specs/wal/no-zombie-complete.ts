/** A log entry that ended durably is never found pending again, and never replayed. */
import type { TraceEvent } from '../../../src/core/trace.js';
import { endedCount, heldCount, walChecker, endedEntries, WAL_TYPES, type WalLog } from '../../shared/wal-log.js';
import { counted } from '../../shared/message-text.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type Count, type Invariant } from '../../../src/core/invariant.js';

export const noZombieComplete: Invariant<EventBody> = {
  id: 'no-zombie-complete',
  statement: 'A log entry that has ended durably does not become pending again and is not replayed.',
  kind: 'always',
  spec: 'KelpieWAL!NoZombieComplete',
  eventTypes: WAL_TYPES,
  start: () => walChecker(judge),
};

function judge(event: TraceEvent, log: WalLog, count: Count): ViolationDetails | undefined {
  const body = bodyOf(event);
  if (body.type !== 'wal.recover' && body.type !== 'wal.replay') return undefined;
  if (endedCount(log) > 0) count.comparisons++;
  if (body.type === 'wal.replay') {
    const entry = endedEntries(log).find(({ id }) => id === body.id);
    if (entry === undefined) return undefined;
    return violationAt(
      event,
      `entry ${entry.id} (${entry.key}) of ${event.node} is ${entry.status}, so it is not replayed`,
      'it is replayed',
      undefined,
      [entry.event],
    );
  }
  // Includes entries that ended without an event, if an earlier recovery found them ended.
  const ended = endedCount(log);
  if (body.entries < heldCount(log) || body.entries - body.pending >= ended) return undefined;
  const expected = `${event.node} recovers at least ${counted(ended, 'entry', 'entries')} as ended`;
  return violationAt(event, expected, `ended entries: ${body.entries - body.pending}; pending entries: ${body.pending}`, undefined, [
    endedEntries(log).at(-1)?.event,
  ]);
}
