/**
 * An activation that fails after its claim does not release the claim. The node keeps renewing the lease of an actor that it does not run.
 */
import { kelpieBug } from './bug.js';

export const claimLeak = kelpieBug({
  id: 'claim-leak',
  summary: 'A failed activation keeps its claim on the actor',
  spec: { module: 'KelpieSingleActivation', config: 'ClaimLeak' },
  violates: 'single-activation-placement-consistency',
  scenarios: ['failing-commits', 'agent-durability', 'kv-state-atomicity'],
  parts: () => ({ releaseFailed: () => {} }),
});
