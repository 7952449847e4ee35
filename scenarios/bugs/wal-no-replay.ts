/** After a restart, the operations that were pending in the log are not performed. */
import { kelpieBug } from './bug.js';

export const walNoReplay = kelpieBug({
  id: 'wal-no-replay',
  summary: 'Pending log entries are not replayed after a restart',
  spec: { module: 'KelpieWAL', config: 'NoReplay' },
  violates: 'recovery-completeness',
  scenarios: ['wal-recovery', 'agent-calls', 'agent-loop'],
  parts: ({ wal }) => ({ wal: { ...wal, replay: () => Promise.resolve() } }),
});
