/** The log has one entry per idempotency key, however often the operation is sent. */
import type { TraceEvent } from '../../../src/core/trace.js';
import { walChecker, WAL_TYPES, type WalEntry, type WalLog } from '../../shared/wal-log.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type Count, type Invariant } from '../../../src/core/invariant.js';

export const idempotency: Invariant<EventBody> = {
  id: 'idempotency',
  statement: 'The log has at most one entry for each idempotency key at a time.',
  kind: 'always',
  spec: 'KelpieWAL!Idempotency',
  eventTypes: WAL_TYPES,
  start: () => walChecker(judge),
};

function judge(event: TraceEvent, log: WalLog, count: Count): ViolationDetails | undefined {
  const body = bodyOf(event);
  const known = body.type === 'wal.append' ? entryOfKey(log, body.key) : undefined;
  if (body.type === 'wal.append' && log.entries.size > 0) count.comparisons++;
  if (body.type !== 'wal.append' || known === undefined || mayBeRemoved(log, known)) return undefined;
  return violationAt(
    event,
    `the log of ${event.node} has one entry for key ${body.key}`,
    `entries ${known.id} and ${body.id} have it`,
    undefined,
    [known.event],
  );
}

function entryOfKey(log: WalLog, key: string): WalEntry | undefined {
  for (const entry of log.entries.values()) if (entry.key === key) return entry;
  return undefined;
}

/** Whether the entry may have been cleaned up without an event. Its key may be used again then. */
const mayBeRemoved = ({ removedSilently, endedSilently }: WalLog, { status }: WalEntry): boolean =>
  removedSilently > 0 && (status !== 'pending' || endedSilently > 0);
