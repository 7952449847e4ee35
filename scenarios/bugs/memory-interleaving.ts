/** Operations on the memory of an agent do not wait for each other. When two of them read before either writes, one change is lost. */
import { kelpieBug } from './bug.js';

export const memoryInterleaving = kelpieBug({
  id: 'memory-interleaving',
  summary: 'Concurrent changes to the memory of an agent overwrite each other',
  violates: 'answers-fit-requests',
  scenarios: ['memory-tiers'],
  parts: ({ memory }) => ({ memory: { ...memory, lane: () => ({ run: (operation) => operation() }) } }),
});
