/** A candidate needs no vote but its own, so that each side of a partition elects a primary. */
import { kelpieBug } from './bug.js';

export const quorumlessElection = kelpieBug({
  id: 'quorumless-election',
  summary: 'A node is elected primary without a majority',
  spec: { module: 'KelpieClusterMembership', config: 'ElectWithoutQuorum' },
  violates: 'no-split-brain',
  scenarios: ['false-suspicions', 'split-brain'],
  parts: () => ({ hasMajority: (reached) => reached > 0 }),
});
