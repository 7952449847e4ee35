/** After the loss of an owner, every call with a key waits for the only trial of its node. */
import { kelpieBug } from './bug.js';

export const trialForEveryKey = kelpieBug({
  id: 'trial-for-every-key',
  summary: 'After a crash, calls with a key run one at a time on their node',
  violates: 'as-good-as-before',
  scenarios: ['kelpie-cluster'],
  parts: () => ({ awaitsTrial: () => true }),
});
