/** Commits do not check who holds the actor, so a commit takes effect after its node has lost the actor. */
import { kelpieBug } from './bug.js';

export const noFencing = kelpieBug({
  id: 'no-fencing',
  summary: 'Commits of a node that has lost the actor take effect',
  spec: { module: 'KelpieSingleActivation', config: 'NoFencing' },
  violates: 'no-zombie-write',
  scenarios: ['without-lease-check', 'stuck-commits'],
  parts: () => ({ fence: () => Promise.resolve(undefined) }),
});
