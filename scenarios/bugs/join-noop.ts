/** A node that joins goes through the list of seed nodes without sending them a request. */
import type { AskSeeds } from '../../src/kelpie/membership/membership-parts.js';
import { kelpieBug } from './bug.js';

const askNobody: AskSeeds = async (_runtime, _rpc, seeds, stopped) => {
  for (const _seed of seeds) if (stopped()) break;
  return undefined;
};

export const joinNoop = kelpieBug({
  id: 'join-noop',
  summary: 'A node that joins contacts none of the seed nodes',
  violates: 'liveness',
  scenarios: ['false-suspicions'],
  parts: () => ({ askSeeds: askNobody }),
});
