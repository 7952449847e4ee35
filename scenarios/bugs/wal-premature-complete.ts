/** A log entry is marked as complete before the operation is applied. After a crash in between the operation is never applied. */
import type { WalParts } from '../../src/kelpie/wal/wal.js';
import { kelpieBug } from './bug.js';

const completeThenApply: WalParts['perform'] = async (log, entry, apply) => {
  const ended = await log.end(entry, 'complete', 'null');
  return { ...ended, result: await apply(entry) };
};

export const walPrematureComplete = kelpieBug({
  id: 'wal-premature-complete',
  summary: 'A log entry is marked as complete before the operation is applied',
  spec: { module: 'KelpieWAL', config: 'PrematureComplete' },
  violates: 'status-consistency',
  scenarios: ['agent-calls'],
  parts: ({ wal }) => ({ wal: { ...wal, perform: completeThenApply } }),
});
