/** An operation is applied while its log entry is still being written. A crash in between leaves an effect that the log does not know. */
import type { WalParts } from '../../src/kelpie/wal/wal.js';
import { kelpieBug } from './bug.js';

const appendWithoutWaiting =
  (findOrAppend: WalParts['findOrAppend']): WalParts['findOrAppend'] =>
  async (log, request) => {
    if (log.find(request.key) !== undefined) return findOrAppend(log, request);
    const appended = log.append(request);
    // A failure shows when the log marks the entry as complete, or never.
    appended.catch(() => {});
    // `append` adds to the index before it returns.
    return { entry: log.find(request.key) ?? (await appended), existing: false };
  };

export const walApplyBeforeSync = kelpieBug({
  id: 'wal-apply-before-sync',
  summary: 'An operation is applied before its log entry is durable',
  spec: { module: 'KelpieWAL', config: 'ApplyBeforeSync' },
  violates: 'atomic-visibility',
  scenarios: ['agent-calls', 'agent-loop'],
  parts: ({ wal }) => ({ wal: { ...wal, findOrAppend: appendWithoutWaiting(wal.findOrAppend) } }),
});
