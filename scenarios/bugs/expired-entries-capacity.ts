/** Readers no longer see expired entries of the working memory, but the entries take up space until they are read. */
import { kelpieBug } from './bug.js';

export const expiredEntriesCapacity = kelpieBug({
  id: 'expired-entries-capacity',
  summary: 'Expired entries still count against the capacity of the working memory',
  violates: 'answers-fit-requests',
  scenarios: ['memory-tiers'],
  parts: ({ memory }) => ({ memory: { ...memory, reclaim: () => Promise.resolve(0) } }),
});
