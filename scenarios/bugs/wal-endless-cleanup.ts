/** A cleanup also removes the segments that it has just filled with pending entries. If these need more than one, it copies them forever. */
import { kelpieBug } from './bug.js';

export const walEndlessCleanup = kelpieBug({
  id: 'wal-endless-cleanup',
  summary: 'The cleanup of a log whose pending entries exceed a segment never ends',
  violates: 'liveness',
  scenarios: ['wal-model'],
  parts: ({ wal }) => ({ wal: { ...wal, lastToClean: () => Number.POSITIVE_INFINITY } }),
});
