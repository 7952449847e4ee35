/**
 * The lookup of an idempotency key sees only entries that are durable. A request with the key of an entry that is still being written finds
 * nothing, so the log gets two entries.
 */
import type { WalAppender, WalParts } from '../../src/kelpie/wal/wal.js';
import { kelpieBug } from './bug.js';

type FindOrAppend = WalParts['findOrAppend'];

/** For each log, the keys whose first entry is being written. */
const writing = new WeakMap<WalAppender, Set<string>>();

const appendBlindly: FindOrAppend = async (log, request) => ({ entry: await log.append(request), existing: false });

const watchingWrites =
  (findOrAppend: FindOrAppend, duringWrite: FindOrAppend): FindOrAppend =>
  (log, request) => {
    const keys = writing.get(log) ?? new Set();
    writing.set(log, keys);
    if (log.find(request.key) !== undefined) return (keys.has(request.key) ? duringWrite : findOrAppend)(log, request);
    keys.add(request.key);
    const appended = findOrAppend(log, request);
    const ended = (): void => void keys.delete(request.key);
    appended.then(ended, ended);
    return appended;
  };

export const walDuplicateKey = kelpieBug({
  id: 'wal-duplicate-key',
  summary: 'Concurrent requests with one idempotency key are both logged',
  spec: { module: 'KelpieWAL', config: 'DuplicateIdempotency' },
  violates: 'idempotency',
  scenarios: ['wal-recovery'],
  parts: ({ wal }) => ({ wal: { ...wal, findOrAppend: watchingWrites(wal.findOrAppend, appendBlindly) } }),
  repaired: ({ wal }) => ({ wal: { ...wal, findOrAppend: watchingWrites(wal.findOrAppend, wal.findOrAppend) } }),
});
