/** A durable log entry is found after every crash until it is cleaned up. */
import type { TraceEvent } from '../../../src/core/trace.js';
import { endedCount, heldCount, walChecker, WAL_TYPES, type WalLog } from '../../shared/wal-log.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type Count, type Invariant } from '../../../src/core/invariant.js';

export const durability: Invariant<EventBody> = {
  id: 'durability',
  statement: 'Every entry that the write-ahead log has acknowledged is found again after a crash.',
  kind: 'always',
  spec: 'KelpieWAL!Durability',
  eventTypes: WAL_TYPES,
  start: () => walChecker(judge),
};

function judge(event: TraceEvent, log: WalLog, count: Count): ViolationDetails | undefined {
  const body = bodyOf(event);
  const held = heldCount(log);
  if (body.type === 'wal.recover' && held > 0) count.comparisons++;
  if (body.type !== 'wal.recover' || body.entries >= held) return undefined;
  // A process may die after a clean-up and before its event. A clean-up removes only ended entries, and never the newest one.
  if (held - body.entries <= endedCount(log) && body.nextId > log.newest) return undefined;
  const seen = `${event.node} recovered ${body.entries} of ${held} acknowledged entries`;
  const missing = [...log.entries.values()].slice(body.entries).map((entry) => entry.event);
  return {
    ...violationAt(event, `${event.node} recovers every acknowledged entry`, seen, undefined, missing),
    seenInIds: `it finds ${body.entries}`,
  };
}
