/** Only an idle actor is known to have no calls, but every deactivation acts as if the mailbox were empty. */
import { kelpieBug } from './bug.js';

export const deactivateWithPending = kelpieBug({
  id: 'deactivate-with-pending',
  summary: 'A shutdown or a migration deactivates an actor that still has calls',
  spec: { module: 'KelpieActorLifecycle', config: 'DeactivateWithPending' },
  violates: 'graceful-deactivation',
  scenarios: ['migration', 'failing-nodes'],
  parts: () => ({ awaitsMailbox: () => false }),
});
