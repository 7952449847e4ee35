/** After a restart the ids of log entries start from 1 again, although the log still contains entries with these ids. */
import { kelpieBug } from './bug.js';

export const walReusedId = kelpieBug({
  id: 'wal-reused-id',
  summary: 'Ids of log entries are reused after a restart',
  spec: { module: 'KelpieWAL', config: 'ReusedId' },
  violates: 'monotonicity',
  scenarios: ['wal-recovery', 'aimed-crashes'],
  parts: ({ wal }) => ({ wal: { ...wal, firstId: () => 1 } }),
});
