/** After a restart only the first pending operation of the log is performed. */
import { kelpieBug } from './bug.js';

export const walPartialReplay = kelpieBug({
  id: 'wal-partial-replay',
  summary: 'Only the first pending log entry is replayed after a restart',
  spec: { module: 'KelpieWAL', config: 'PartialRecovery' },
  violates: 'recovery-completeness',
  scenarios: ['wal-recovery', 'agent-calls', 'agent-loop'],
  parts: ({ wal }) => ({ wal: { ...wal, replay: (log, pending, perform) => wal.replay(log, pending.slice(0, 1), perform) } }),
});
