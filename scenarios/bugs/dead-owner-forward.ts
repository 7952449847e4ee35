/**
 * A call that its actor's node does not answer is sent to the same node again and again, instead of looking up who holds the actor now. The
 * retries are limited, but no caller waits that long.
 */
import { kelpieBug } from './bug.js';

const TRIES_MAX = 100;

export const deadOwnerForward = kelpieBug({
  id: 'dead-owner-forward',
  summary: 'Calls are sent again and again to a node that does not respond',
  violates: 'routes-have-a-cause',
  scenarios: ['forwarding', 'agent-crud', 'agent-calls'],
  parts: () => ({ afterFailedForward: ({ failed }) => (failed < TRIES_MAX ? 'same-node' : 'give-up') }),
});
