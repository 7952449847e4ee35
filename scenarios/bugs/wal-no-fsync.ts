/** A log entry counts as durable when it is written, without an fsync. */
import { kelpieBug } from './bug.js';

export const walNoFsync = kelpieBug({
  id: 'wal-no-fsync',
  summary: 'A log entry is acknowledged before it is synced',
  spec: { module: 'KelpieWAL', config: 'AckBeforeSync' },
  violates: 'durability',
  scenarios: ['aimed-crashes', 'wal-recovery'],
  parts: ({ wal }) => ({ wal: { ...wal, makeDurable: () => Promise.resolve() } }),
});
